/** Every module that is started by its path, as a process or a thread. The package holds these and no others. */
export const PROGRAMS = [
  'agent/main',
  'attendant/main',
  'attendant/probe-server',
  'attendant/rehearser',
  'attendant/visitor',
  'daemon/check-files',
  'daemon/main',
  'daemon/records-tool/main',
  'daemon/new-service/examiner',
  'drivers/compose/data/data-copier',
  'drivers/compose/data/freeze-guard',
  'drivers/traffic/acme/orderer',
  'drivers/state/backups/archiver',
  'drivers/build/bubblewrap/egress/forwarder',
  'drivers/state/copy/copier',
  'drivers/state/sharing/inspector',
  'drivers/state/copy/trial/mounter',
  'replication/database-copies/wal-reader/main',
  'replication/database-copies/inspector',
  'drivers/runtime/nomad/starter',
  'drivers/runtime/process/database-relay/inner-relay',
  'drivers/runtime/process/database-relay/outer-relay',
  'drivers/runtime/process/exec/watchdog',
  'drivers/runtime/process/gate/launcher',
  'drivers/runtime/process/gate/port-relay',
  'drivers/runtime/rehearsal/try/explorer',
  'drivers/traffic/sites/server/main',
  'drivers/state/sqlite-lease/worker',
  'kernel/store/sqlite/thread',
  'observer/main',
  'release/audit/thread',
  'router/main',
];

/**
 * Renamed programs, by the path at which a released daemon starts them. That daemon may still run when npm has replaced
 * its package with this one.
 */
export const FORMER_PATHS = {
  'drivers/runtime/process/try/explorer': 'drivers/runtime/rehearsal/try/explorer',
  'drivers/state/trial/mounter': 'drivers/state/copy/trial/mounter',
  'drivers/runtime/process/exec/keeper': 'drivers/runtime/process/exec/watchdog',
};

/** Those that go into the agent's folder. */
export const AGENT_PROGRAMS = [
  'agent/main',
  'attendant/main',
  'attendant/probe-server',
  'attendant/rehearser',
  'attendant/visitor',
  'drivers/compose/data/data-copier',
  'drivers/compose/data/freeze-guard',
  'drivers/build/bubblewrap/egress/forwarder',
  'drivers/state/backups/archiver',
  'drivers/state/copy/copier',
  'drivers/state/sharing/inspector',
  'drivers/state/copy/trial/mounter',
  'drivers/runtime/process/database-relay/inner-relay',
  'drivers/runtime/process/database-relay/outer-relay',
  'drivers/runtime/process/exec/watchdog',
  'drivers/runtime/nomad/starter',
  'drivers/runtime/process/gate/launcher',
  'drivers/runtime/process/gate/port-relay',
  'drivers/state/sqlite-lease/worker',
  'drivers/traffic/acme/orderer',
  'drivers/traffic/sites/server/main',
  'release/audit/thread',
  'router/main',
];
