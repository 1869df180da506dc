/** Every module that is started by its path, as a process or a thread. The package holds these and no others. */
export const PROGRAMS = [
  'attendant/main',
  'attendant/rehearser',
  'daemon/check-files',
  'daemon/main',
  'drivers/bubblewrap/egress/forwarder',
  'drivers/process/gate/launcher',
  'drivers/process/rehearsal/copier',
  'drivers/sqlite-lease/worker',
  'kernel/store/sqlite/thread',
  'observer/main',
  'release/audit/thread',
  'router/main',
];
