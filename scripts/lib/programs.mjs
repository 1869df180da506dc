/** Every module that is started by its path, as a process or a thread. The package holds these and no others. */
export const PROGRAMS = [
  'agent/main',
  'attendant/main',
  'attendant/rehearser',
  'daemon/check-files',
  'daemon/main',
  'daemon/maintenance/main',
  'daemon/new-service/examiner',
  'drivers/acme/orderer',
  'drivers/backup/archiver',
  'drivers/bubblewrap/egress/forwarder',
  'drivers/copy/copier',
  'drivers/database-copies/guard/main',
  'drivers/database-copies/inspector',
  'drivers/nomad/starter',
  'drivers/process/exec/keeper',
  'drivers/process/gate/launcher',
  'drivers/process/gate/port-relay',
  'drivers/sites/server/main',
  'drivers/sqlite-lease/worker',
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
  'drivers/bubblewrap/egress/forwarder',
  'drivers/copy/copier',
  'drivers/process/gate/launcher',
  'drivers/sqlite-lease/worker',
  'release/audit/thread',
];
