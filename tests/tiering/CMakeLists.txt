python_test(object_store 600 gate OWN_NETWORK NEEDS broker_objects_s3_test)
foreach(stem compaction faults replicas retention storage)
  python_test(tiered_${stem} 600 gate)
endforeach()
