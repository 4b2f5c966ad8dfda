# Compiles each folder as one translation unit. The compiler then parses the headers once per folder, and can inline
# functions across its files. The names that a file declares `static` must therefore be unique within its folder.

# This file changes how the system's headers are read.
set(compiled_alone src/adapter/os/fiber_os.c)
# The tests of the HTTP server replace host.c at link time, and use only some of the other files of its folder.
file(GLOB host_sources src/host/*.c)
list(APPEND compiled_alone ${host_sources})
# The fuzz target of the HTTP server replaces a part of listener.c at link time, and client_tcp.c needs the rest.
list(APPEND compiled_alone src/front/entry/listener.c src/front/entry/client_tcp.c)
# The private names of these files collide with those of others. Files in tools/lint-exempt.txt get no rename.
list(APPEND compiled_alone
  sim/check/epidemic_oracle.c sim/check/history_file.c sim/check/history_replay.c sim/cluster/fault_plan.c
  sim/cluster/scene.c sim/gossip/epidemic_damage.c sim/gossip/epidemic_faults.c sim/gossip/epidemic_faults_net.c
  sim/gossip/epidemic_meetings.c sim/gossip/epidemic_quiet.c sim/gossip/epidemic_run.c sim/main/brusio-sim.c
  sim/main/sim_epidemic.c sim/main/sim_epidemic_run.c sim/ports/net_sim.c sim/ports/timeline.c sim/runs/strong_run.c
  sim/runs/sync_run.c src/adapter/net/beacon.c src/adapter/net/beacon_datagram.c src/adapter/net/net_frames.c
  src/adapter/net/net_link.c src/app/annotations/annotation_codec.c src/app/annotations/annotation_jsonld.c
  src/app/annotations/annotation_selection.c src/app/annotations/http/annotation_export.c
  src/app/annotations/http/annotation_feed.c src/app/annotations/http/annotation_import.c
  src/app/annotations/http/annotation_list.c src/app/annotations/http/annotation_scan.c
  src/app/annotations/http/authors.c src/app/annotations/link_fault.c src/base/err.c src/cli/client/keyspace_list.c
  src/cli/client/peer_list.c src/cli/cluster/cluster_membership.c src/cli/commands/keyspace_commands.c
  src/cli/commands/menu.c src/core/causal/intervals.c src/core/gossip/bundle.c src/core/gossip/bundle_export.c
  src/core/gossip/bundle_import.c src/core/gossip/peers.c src/front/http/admin/nodes.c src/front/http/admin/spaces.c
  src/front/http/keys/kv.c src/front/http/keys/optimistic_kv.c src/prog/brusiod/author_key.c
  src/prog/brusiod/brusiod.c src/store/engine/hot_store.c src/store/lmdb/store_sum.c)
set_source_files_properties(${compiled_alone} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# clangd and tools/lint need a compile command for each source file, which a unit does not have. A second target, which
# has the same options and is not built, provides these commands.
function(brusio_file_commands target)
  get_target_property(sources ${target} SOURCES)
  add_library(${target}_commands OBJECT EXCLUDE_FROM_ALL ${sources})
  foreach(property INCLUDE_DIRECTORIES COMPILE_DEFINITIONS COMPILE_OPTIONS)
    set_property(TARGET ${target}_commands PROPERTY ${property} $<TARGET_PROPERTY:${target},${property}>)
  endforeach()
  set_target_properties(${target} PROPERTIES EXPORT_COMPILE_COMMANDS OFF)
endfunction()

function(brusio_unit target)
  if(NOT BRUSIO_UNITS)
    return()
  endif()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
  if(BRUSIO_TESTS)
    brusio_file_commands(${target})
  endif()
endfunction()
