# The image for drill_test.py. Its broker serves for 30 seconds and then dies of a segmentation fault.
ARG IMAGE=millrace:dev
FROM ${IMAGE}
USER 0
# This directory comes first in PATH.
RUN printf '#!/bin/sh\nexec timeout --foreground --preserve-status --signal SEGV 30 /usr/local/bin/millrace-broker "$@"\n' \
      >/usr/local/sbin/millrace-broker && chmod 755 /usr/local/sbin/millrace-broker
USER 1000:1000
