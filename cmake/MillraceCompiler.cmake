# Flags, sanitizers and the compiler cache, for every target of the project.
add_compile_options(-Wall -Wextra -Wpedantic -Wconversion -Wshadow -Wnon-virtual-dtor -Wimplicit-fallthrough
                    -Wno-missing-field-initializers -fno-omit-frame-pointer)
# Each new compiler has new warnings, and they must not stop a user's build.
if("$ENV{CI}" STREQUAL "true")
  set(CMAKE_COMPILE_WARNING_AS_ERROR ON)
endif()
add_compile_options(-pthread)  # gRPC's targets use it, and precompiled headers need equal flags
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_compile_options(-Wthread-safety -Wno-unused-command-line-argument)
  add_compile_options(-Wno-deprecated-declarations)  # Clang warns of such calls inside Debian 12's libstdc++. GCC reports ours.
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
# A hot unit of a cold folder gets millrace_hot_unit_options after the options of its folder.
set(millrace_hot_options "")
set(millrace_hot_unit_options "")
set(millrace_cold_options -O1 $<$<CXX_COMPILER_ID:GNU>:-fno-inline-functions-called-once>)
set(millrace_test_options -Og)
string(COMPARE EQUAL "${CMAKE_BUILD_TYPE}" Dev millrace_is_dev)
find_program(MOLD mold)
if(MILLRACE_SANITIZE)
  set(millrace_hot_options -Og)
  set(millrace_cold_options -Og)
elseif(millrace_is_dev)
  # The development build compiles as fast as its tests allow. It has no debug information, and is never shipped.
  set(millrace_hot_options -O1)
  set(millrace_hot_unit_options -O1)
  set(millrace_cold_options -O0)
  set(millrace_test_options -O0)
  if(MOLD)
    add_link_options(-fuse-ld=mold LINKER:--build-id=none)
  endif()
elseif(NOT MILLRACE_FUZZ)
  set(millrace_hot_unit_options -O2 $<$<CXX_COMPILER_ID:GNU>:-finline-functions-called-once>)
  list(APPEND millrace_test_options -g0)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # These passes take a fifth of the time that cold code needs to compile. It gains most of its speed from inlining.
    foreach(pass cprop-registers dse forward-propagate if-conversion if-conversion2 ipa-modref ipa-profile ipa-reference lifetime-dse
                 move-loop-invariants shrink-wrap thread-jumps tree-bit-ccp tree-ch tree-copy-prop tree-dominator-opts tree-dse
                 tree-loop-optimize tree-pta tree-reassoc tree-sink tree-slsr)
      list(APPEND millrace_cold_options -fno-${pass})
      list(APPEND millrace_hot_unit_options -f${pass})
    endforeach()
    # Without them, GCC reports an impossible branch of std::string's move constructor.
    list(APPEND millrace_cold_options -Wno-stringop-overread)
  endif()
  # Hardening. The sanitizers have their own checks. Debian's compilers make position-independent programs by default.
  add_compile_options(-fstack-protector-strong -fstack-clash-protection -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
  add_link_options(LINKER:-z,relro,-z,now,-z,noexecstack)
  add_link_options(LINKER:--build-id)  # It matches a program with its debug symbols. Not every GCC asks for it.
endif()

# Leaves out UBSan's checks at each access to a member, which take a third of the build time. ASan also finds null
# pointers and objects that are too small.
set(member_checks null,alignment,object-size,vptr)
if(MILLRACE_SANITIZE)
  add_compile_options(-fsanitize=${MILLRACE_SANITIZE} -fno-sanitize=${member_checks} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${MILLRACE_SANITIZE})
  if(MILLRACE_SANITIZE MATCHES "undefined")
    # As shared libraries, the two runtimes of GCC do not share the file for reports that tests/sanitized names.
    add_link_options("$<$<CXX_COMPILER_ID:GNU>:-static-libasan;-static-libubsan>")
  endif()
  add_compile_definitions(MILLRACE_SANITIZED=1)
  if(MILLRACE_SANITIZE MATCHES "thread")
    add_compile_options($<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>)
  endif()
endif()
if(MILLRACE_FUZZ)
  add_compile_options(-O1 -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize=${member_checks} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=address,undefined)
endif()

# With huge pages for their heap, the compilers are a tenth faster.
set(millrace_huge_heap GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864)
set(millrace_launcher env ${millrace_huge_heap})
set(CMAKE_CXX_COMPILER_LAUNCHER ${millrace_launcher})

# With these settings, ccache finds units that use a precompiled header, also those of other checkouts.
find_program(CCACHE ccache)
if(CCACHE)
  list(APPEND CMAKE_CXX_COMPILER_LAUNCHER CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=true)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-fpch-preprocess>)
  else()
    # In depend mode, ccache takes a unit's inputs from the compiler's list, which includes those of the precompiled
    # header. It can therefore ignore that header itself, which contains the path of the checkout.
    list(APPEND CMAKE_CXX_COMPILER_LAUNCHER CCACHE_DEPEND=true CCACHE_PCH_EXTSUM=true)
    set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -include-pch <PCH_FILE>)
    add_compile_options(-ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
  endif()
  list(APPEND CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
endif()
