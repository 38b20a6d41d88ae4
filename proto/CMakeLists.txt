# Generated headers go into the build tree. Only system/wire includes them.
find_program(FLATC flatc REQUIRED)
set(QUERN_PROTO_DIR ${PROJECT_BINARY_DIR}/generated/proto)
file(GLOB schemas CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/proto/*.fbs)
foreach(schema ${schemas})
    get_filename_component(name ${schema} NAME_WE)
    list(APPEND generated ${QUERN_PROTO_DIR}/${name}_generated.h)
endforeach()
# One call for all: schemas include each other.
add_custom_command(
    OUTPUT ${generated}
    COMMAND ${FLATC} --cpp --scoped-enums --cpp-std c++17 -o ${QUERN_PROTO_DIR} ${schemas}
    DEPENDS ${schemas}
    COMMENT "flatc proto/*.fbs"
    VERBATIM)
add_custom_target(quern_proto DEPENDS ${generated})
