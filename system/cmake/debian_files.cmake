# CPack runs this when the files of both packages are laid out. It adds what only a package has.
string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC)
foreach(pair "programs;quern" "development;libquern-dev")
    list(POP_FRONT pair component package)
    set(documents ${CPACK_TEMPORARY_INSTALL_DIRECTORY}/${component}/usr/share/doc/${package})
    file(COPY ${CPACK_QUERN_DEPLOY}/debian/copyright DESTINATION ${documents})
    foreach(library libasio-dev libcli11-dev libexpected-dev libflatbuffers-dev libtomlplusplus-dev nlohmann-json3-dev
                    node-llhttp rapidjson-dev)
        if(EXISTS /usr/share/doc/${library}/copyright)
            configure_file(/usr/share/doc/${library}/copyright ${documents}/notices/${library} COPYONLY)
        endif()
    endforeach()
    file(WRITE ${documents}/changelog.Debian
         "quern (${CPACK_PACKAGE_VERSION}-${CPACK_DEBIAN_PACKAGE_RELEASE}) stable; urgency=medium\n\n"
         "  * Built from the sources of version ${CPACK_PACKAGE_VERSION}.\n\n -- ${CPACK_PACKAGE_CONTACT}  ${date}\n")
    execute_process(COMMAND gzip -9nf ${documents}/changelog.Debian COMMAND_ERROR_IS_FATAL ANY)
    file(REMOVE ${documents}/LICENSE)
endforeach()
file(WRITE ${CPACK_TEMPORARY_INSTALL_DIRECTORY}/programs/usr/share/lintian/overrides/quern
     "# The simulator listens only on the loopback interface, and is linked for speed.\nquern: hardening-no-pie [usr/bin/quern-sim]\n")
file(COPY ${CPACK_QUERN_DEPLOY}/quern.service DESTINATION ${CPACK_TEMPORARY_INSTALL_DIRECTORY}/programs/lib/systemd/system)
# The server from guided_server.sh takes the place of the build's own.
if(CPACK_QUERN_SERVER)
    execute_process(COMMAND install -s -m 755 ${CPACK_QUERN_SERVER} ${CPACK_TEMPORARY_INSTALL_DIRECTORY}/programs/usr/bin/quernd
                    COMMAND_ERROR_IS_FATAL ANY)
endif()
