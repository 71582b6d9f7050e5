# find_package(Atomfix) provides the targets of AtomfixTest.cmake, and:
#
#   atomfix_harden(<target> [<option of `atomfix harden`>...])
#
# `cmake --install` then installs the hardened file in place of the target. The build tree keeps the original, for tests and profiling.

if(CMAKE_VERSION VERSION_LESS 3.21)
  message(FATAL_ERROR "Atomfix needs CMake 3.21 or newer")
endif()
cmake_policy(VERSION 3.21)
find_program(ATOMFIX_EXECUTABLE atomfix HINTS "${CMAKE_CURRENT_LIST_DIR}/../../../bin" REQUIRED)
include("${CMAKE_CURRENT_LIST_DIR}/AtomfixTest.cmake")

function(atomfix_harden target)
  get_target_property(type ${target} TYPE)
  if(NOT type MATCHES "^(EXECUTABLE|SHARED_LIBRARY|MODULE_LIBRARY)$")
    message(FATAL_ERROR "atomfix_harden: ${target} is a ${type}; harden the programs or shared libraries that link it")
  endif()
  # An install script expands no generator expression without policy CMP0087, so the call is in a file for each configuration.
  set(script "${CMAKE_CURRENT_BINARY_DIR}/atomfix-${target}")
  file(GENERATE OUTPUT "${script}-$<LOWER_CASE:$<CONFIG>>.cmake" CONTENT "
include([=[${CMAKE_CURRENT_FUNCTION_LIST_DIR}/AtomfixInstall.cmake]=])
atomfix_replace_installed([=[${ATOMFIX_EXECUTABLE}]=] [=[$<TARGET_FILE:${target}>]=] [=[${CMAKE_CURRENT_SOURCE_DIR}]=]
  [=[${ARGN}]=])
")
  # The target's install rule may come later, here or above, and policy CMP0082 decides which folder is installed last.
  foreach(folder "${CMAKE_CURRENT_SOURCE_DIR}" "${CMAKE_SOURCE_DIR}")
    cmake_language(EVAL CODE "cmake_language(DEFER DIRECTORY [=[${folder}]=] CALL _atomfix_install [=[${script}]=])")
  endforeach()
endfunction()

function(_atomfix_install script)
  get_property(is_multi GLOBAL PROPERTY GENERATOR_IS_MULTI_CONFIG)
  set(configuration "${CMAKE_BUILD_TYPE}")
  if(is_multi)
    set(configuration "\${CMAKE_INSTALL_CONFIG_NAME}")
  endif()
  install(CODE "string(TOLOWER \"-${configuration}.cmake\" atomfix_script)
string(PREPEND atomfix_script [=[${script}]=])
include(\"\${atomfix_script}\")" ALL_COMPONENTS)
endfunction()
