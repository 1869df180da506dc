/** Every module that is started by its path, as a process or a thread. The package holds these and no others. */
export const PROGRAMS = [
  'agent/main',
  'attendant/main',
  'attendant/rehearser',
  'daemon/check-files',
  'daemon/main',
  'daemon/maintenance/main',
  'daemon/new-service/examiner',
  'drivers/traffic/acme/orderer',
  'drivers/state/backup/archiver',
  'drivers/build/bubblewrap/egress/forwarder',
  'drivers/state/copy/copier',
  'drivers/replication/database-copies/guard/main',
  'drivers/replication/database-copies/inspector',
  'drivers/runtime/nomad/starter',
  'drivers/runtime/process/exec/keeper',
  'drivers/runtime/process/gate/launcher',
  'drivers/runtime/process/gate/port-relay',
  'drivers/traffic/sites/server/main',
  'drivers/state/sqlite-lease/worker',
  'kernel/store/sqlite/thread',
  'observer/main',
  'release/audit/thread',
  'router/main',
];

/** Those that go into the agent's folder. */
export const AGENT_PROGRAMS = [
  'agent/main',
  'attendant/main',
  'attendant/rehearser',
  'drivers/build/bubblewrap/egress/forwarder',
  'drivers/state/copy/copier',
  'drivers/runtime/process/exec/keeper',
  'drivers/runtime/process/gate/launcher',
  'drivers/state/sqlite-lease/worker',
  'release/audit/thread',
];
