# The files of the console's page (system/console/page_files.h).
include(${CMAKE_CURRENT_LIST_DIR}/embed.cmake)
file(GLOB page_files CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/system/console/page/*)
quern_embed(quern_console quern::console GZIP ${page_files})
