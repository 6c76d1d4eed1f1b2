# Says what `cmake --install` puts under its prefix, and what CPack puts into the Debian package.
include(GNUInstallDirs)

install(TARGETS millrace millrace-broker)
set(links ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/millrace-operator ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/kubectl-millrace)
install(FILES ${links} TYPE BIN)  # links to millrace

# The folders keep their names, so the commands of the documentation work in share/millrace.
install(DIRECTORY crds helm DESTINATION ${CMAKE_INSTALL_DATADIR}/millrace)
install(DIRECTORY deploy/kubernetes deploy/local deploy/monitoring DESTINATION ${CMAKE_INSTALL_DATADIR}/millrace/deploy)
install(FILES README.md CHANGELOG.md DEPENDENCIES.md LICENSE deploy/package/copyright TYPE DOC)
install(DIRECTORY docs TYPE DOC)

# The Debian package also has a service. Its paths are absolute, so `cmake --install` leaves it out.
set(service COMPONENT service EXCLUDE_FROM_ALL)
install(FILES deploy/package/broker.yaml DESTINATION /etc/millrace ${service})
install(FILES deploy/package/millrace.service DESTINATION /usr/lib/systemd/system ${service})

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME millrace)
set(CPACK_PACKAGE_CONTACT "The Millrace project" CACHE STRING "Maintainer named in the Debian package")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "message broker that speaks Kafka's protocol")
set(CPACK_PACKAGE_DESCRIPTION "Kafka clients work with Millrace unchanged, and it needs no JVM.
The package has the broker with a service, the command millrace and the
operator for Kubernetes.")
set(CPACK_SET_DESTDIR ON)  # for the absolute paths
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_GROUPING ALL_COMPONENTS_IN_ONE)
set(CPACK_COMPONENTS_ALL Unspecified service)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS ${millrace_runtime})
set(CPACK_DEBIAN_PACKAGE_DEPENDS adduser)  # for postinst
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
foreach(file conffiles postinst prerm postrm)
  list(APPEND CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA ${CMAKE_SOURCE_DIR}/deploy/package/debian/${file})
endforeach()
include(CPack)
