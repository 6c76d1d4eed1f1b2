# The schema registry with real brokers.
python_test(serializers 300 quick gate sanitizers)
foreach(stem mirrored registry_access registry_api registry_cluster registry_topic registry_validation restored)
  python_test(${stem} 300 gate sanitizers)
endforeach()
python_test(registry_limits 300 gate)  # Sanitizers would multiply the memory that it bounds.
python_test(schema_clients 1800 long-schemas)
python_test(schema_faults 1800 long-schemas)
python_test(schema_formats 1800 long-schemas NEEDS schema_pairs)
