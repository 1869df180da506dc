import { entries, userFinal, userRetryable } from './entry.ts';

export const composeErrors = entries({
  'container-unknown': userFinal({
    reason: 'The service has no container of that name.',
    remedy: 'Run idunn status SERVICE, which lists the containers of a Compose project.',
  }),
  'update-not-tried': userFinal({
    reason: 'A followed tag has a new image, but Idunn could not rehearse it, and so did not update.',
    remedy: 'To update without a full rehearsal, run idunn up SERVICE --no-cache, which asks for your consent.',
  }),
  'compose-missing': userRetryable({
    reason: 'This machine has no Docker Compose of version 2.20 or newer.',
    remedy: 'Run idunn setup, which offers to install it. Or install the Compose plugin of your Docker.',
  }),
  'build-of-project': userFinal({
    reason: 'The build of a Compose project is not pushed, because an image may hold a secret, such as .env.',
    remedy: 'Name such a file in .dockerignore, and pass a token as a build secret. Then deploy, and push again.',
  }),
  'compose-invalid': userFinal({
    reason: 'Docker Compose cannot read the project, or the project is past a limit of Idunn.',
    remedy: 'Correct what the message names, check it with docker compose config, and commit.',
  }),
  'compose-drops-data': userFinal({
    reason: 'The compose file no longer mounts a volume that holds data, or a replaced container has data of its own.',
    remedy:
      'Keep the volume’s old name, or go on without its data with idunn up SERVICE --new-state. For a container’s data, add a volume.',
  }),
  'compose-database-older': userFinal({
    reason: 'The project has a newer major version of PostgreSQL, which cannot read the files of the old one.',
    remedy: 'Run idunn up SERVICE --upgrade-database, which dumps and loads the data, first on a copy.',
  }),
  'compose-container-failed': userFinal({
    reason: 'A container of a Compose project exited, failed its health check, or could not be started.',
    remedy: 'Read its last lines in the message or with idunn logs, correct the cause, and run idunn up again.',
  }),
  'compose-volume-gone': userRetryable({
    reason: 'The directory of a volume that held data is gone, and Idunn starts nothing on an empty one.',
    remedy: 'Put it back, or run idunn restore. To start without that data, create the empty directory.',
  }),
  'compose-mount-unsafe': userRetryable({
    reason: 'A mounted path of a project cannot be used, as when a container has put a symbolic link there.',
    remedy: 'Remove or correct what the message names in the project’s data, or mount the path that the link leads to.',
  }),
  'compose-not-granted': userFinal({
    reason: 'The compose file asks for something on the machine that the binding does not grant.',
    remedy: 'If you trust the change, run idunn up again with the --grant options that the message names.',
  }),
});
