python_test(gitops 60 gate deploy NO_PROGRAMS)
