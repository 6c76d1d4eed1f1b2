# Flags, sanitizers and the compiler cache, for every target of the project.
add_compile_options(-Wall -Wextra -Wpedantic -Wconversion -Wshadow -Wnon-virtual-dtor -Wimplicit-fallthrough
                    -Wno-missing-field-initializers -fno-omit-frame-pointer)
# Each new compiler has new warnings, and they must not stop a user's build.
if("$ENV{CI}" STREQUAL "true")
  add_compile_options(-Werror)
endif()
add_compile_options(-pthread)  # gRPC's targets use it, and precompiled headers need equal flags
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_compile_options(-Wthread-safety -Wno-unused-command-line-argument)
elseif(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # False positives of GCC 12 at -O2 in its own <string> and <variant> (GCC bugs 105329, 105651, 105562).
  add_compile_options(-Wno-restrict -Wno-stringop-overflow -Wno-array-bounds -Wno-maybe-uninitialized)
  if(CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13)
    add_compile_options(-Wno-stringop-overread)  # GCC 14 reports it falsely for a string that moves into a variant
  endif()
  # The compiler collects its garbage only above this size in KiB, which few units reach.
  add_compile_options(--param=ggc-min-heapsize=700000)
endif()

# There are three levels of optimization. Hot code, which runs for each request or record, has that of the build type.
# Cold code and tests compile in half of that time. Tests also have no debug information, except under sanitizers.
set(millrace_hot_options "")
set(millrace_cold_options -O1 $<$<CXX_COMPILER_ID:GNU>:-fno-inline-functions-called-once>)
set(millrace_test_options -Og)
if(MILLRACE_SANITIZE)
  set(millrace_hot_options -Og)
  set(millrace_cold_options -Og)
elseif(NOT MILLRACE_FUZZ)
  list(APPEND millrace_test_options -g0)
endif()

# Hardening. The sanitizers have their own checks. Debian's compilers make position-independent programs by default.
if(NOT MILLRACE_SANITIZE AND NOT MILLRACE_FUZZ)
  add_compile_options(-fstack-protector-strong -fstack-clash-protection -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
  add_link_options(LINKER:-z,relro,-z,now,-z,noexecstack)
endif()
if(MILLRACE_SANITIZE)
  add_compile_options(-fsanitize=${MILLRACE_SANITIZE} -fno-sanitize=null,alignment,object-size,vptr -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${MILLRACE_SANITIZE})
  add_compile_definitions(MILLRACE_SANITIZED=1)
  if(MILLRACE_SANITIZE MATCHES "thread")
    add_compile_options($<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>)
  endif()
endif()
if(MILLRACE_FUZZ)
  # Leaves out the checks at each access to a member. They take a third of the build time, and ASan finds the same.
  add_compile_options(-O1 -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize=null,alignment,object-size,vptr
                      -fno-sanitize-recover=all)
  add_link_options(-fsanitize=address,undefined)
endif()

find_program(CCACHE ccache)
if(CCACHE)
  # With this setting ccache identifies a precompiled header by its sources. Otherwise no unit is found in the cache.
  set(launcher ${CMAKE_COMMAND} -E env CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_BASEDIR=${CMAKE_SOURCE_DIR}
               CCACHE_NOHASHDIR=true ${CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${launcher})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${launcher})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-fpch-preprocess>)
  else()
    add_compile_options("$<$<COMPILE_LANGUAGE:CXX>:SHELL:-Xclang -fno-pch-timestamp>")
  endif()
endif()
