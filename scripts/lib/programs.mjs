/** Every module that is started by its path, as a process or a thread. The package holds these and no others. */
export const PROGRAMS = [
  'attendant/main',
  'attendant/rehearser',
  'daemon/check-files',
  'daemon/main',
  'daemon/maintenance/main',
  'drivers/acme/orderer',
  'drivers/backup/archiver',
  'drivers/bubblewrap/egress/forwarder',
  'drivers/copy/copier',
  'drivers/process/exec/keeper',
  'drivers/process/gate/launcher',
  'drivers/sqlite-lease/worker',
  'kernel/store/sqlite/thread',
  'observer/main',
  'release/audit/thread',
  'router/main',
];
