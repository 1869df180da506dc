import { entries, systemRetryable, userFinal, userRetryable } from './entry.ts';

export const daemonErrors = entries({
  'api-version-mismatch': userFinal({
    reason: 'The command and the daemon speak different versions of the API.',
    remedy: 'Install the same version of Idunn on both sides, then run idunn daemon again.',
  }),
  'daemon-already-running': userFinal({
    reason: 'Another daemon already serves this fleet.',
    remedy: 'Use the running daemon; idunn status shows it.',
  }),
  'daemon-answer-unexpected': systemRetryable({
    reason: 'The daemon’s answer does not match its API.',
    remedy: 'Run idunn doctor, and check the daemon log.',
  }),
  'daemon-failed': systemRetryable({
    reason: 'The daemon hit an internal error while answering, and took no action.',
    remedy: 'Check the daemon log in the fleet’s log directory, then repeat the command with its operation id.',
  }),
  'daemon-silent': systemRetryable({
    reason: 'The daemon is running but does not answer.',
    remedy:
      'Wait if the machine is busy. Resume a stopped daemon with SIGCONT. End a hung one with SIGKILL and run ' +
      'idunn daemon --detach; services keep running.',
  }),
  'daemon-start-failed': systemRetryable({
    reason: 'The daemon ended before it could answer.',
    remedy: 'Read the lines of its log that are shown, correct the cause, and run idunn daemon again.',
  }),
  'daemon-unreachable': userRetryable({
    reason: 'No daemon answers on the fleet’s socket.',
    remedy: 'Run idunn daemon --detach.',
  }),
  'files-unusable': userRetryable({
    reason: 'A file or directory that Idunn keeps cannot be used.',
    remedy:
      'Check the path in the message: its permissions, file type and free disk space. Then run the command again.',
  }),
  'fleet-not-found': userFinal({
    reason: 'No fleet was found in any of the places that are searched.',
    remedy: 'Name the directory that holds fleet.toml with --fleet or IDUNN_FLEET.',
  }),
  'fleet-pointer-invalid': userFinal({
    reason: 'A fleet pointer or fleet file that was found cannot be used.',
    remedy: 'Correct the named file, or name another fleet with --fleet.',
  }),
  'guess-unconfirmed': userFinal({
    reason: 'No trial before the first deployment confirmed what idunn init had guessed.',
    remedy: 'Run idunn up in a clone of the app, at a terminal or with --yes.',
  }),
  'init-exists': userFinal({
    reason: 'A file that idunn init would write already exists; nothing was written.',
    remedy: 'Edit the file, or replace it with idunn init --overwrite; --print shows the proposal.',
  }),
  'init-not-written': userRetryable({
    reason: 'A file that idunn init proposes could not be written.',
    remedy: 'Correct the permissions or free some space, remove what was written, and run idunn init again.',
  }),
  'init-repository-unusable': userRetryable({
    reason: 'The directory is not in a Git work tree with a commit on a branch.',
    remedy: 'Run git init, commit the program on a branch, and run idunn init again.',
  }),
  'init-unrecognised': userFinal({
    reason: 'The repository does not show how its program is started.',
    remedy: 'Give the command: idunn init -- PROGRAM FILE ARGUMENT, for example idunn init -- python3 app.py {port}.',
  }),
  'key-rotation-unavailable': userFinal({
    reason: 'The key cannot be rotated in this configuration.',
    remedy: 'Run idunn key rotate with a service whose binding leaves signer.public_key out.',
  }),
  'key-unknown': userFinal({
    reason: 'The fleet holds no key of that name.',
    remedy: 'Run idunn key list.',
  }),
  'log-absent': userRetryable({
    reason: 'No such log is kept: the service, process or job was never started, or not as often.',
    remedy: 'Run idunn up SERVICE if it never ran; otherwise run idunn logs without --process or --previous.',
  }),
  'notifier-token-exposed': userFinal({
    reason: 'The token or password of a webhook would cross a network without encryption.',
    remedy:
      'In fleet.toml, give the webhook an https address or one on loopback, or sign its notices with secret_file instead.',
  }),
  'notifier-secret-unusable': userFinal({
    reason: 'The secret or token of a webhook cannot be used, and nothing is sent without it.',
    remedy:
      'Give the file to the daemon’s user with mode 0600, or remove the setting. A secret_file holds whsec_ and 24 ' +
      'to 64 random bytes in base64; a token_file holds only the token.',
  }),
  'notify-address-invalid': userFinal({
    reason: 'Idunn cannot send notifications to this URL or recipient.',
    remedy: 'Run idunn notify add --help, which shows what each service needs.',
  }),
  'notify-channel-unknown': userFinal({
    reason: 'No channel for notifications has that name.',
    remedy: 'Run idunn notify list, or add one with idunn notify add URL.',
  }),
  'notify-test-failed': userFinal({
    reason: 'The test message did not arrive, so the channel was not added.',
    remedy: 'Check the URL against the service’s page, and that the server can reach it. Then add it again.',
  }),
  'profile-unknown': userFinal({
    reason: 'The fleet file names no profile of that name.',
    remedy: 'Name one of the profiles of fleet.toml.',
  }),
  'program-missing': userRetryable({
    reason: 'A program that Idunn needs is not installed.',
    remedy: 'Install it in a directory on PATH.',
  }),
  'request-invalid': userFinal({
    reason: 'The request does not have the shape that the API documents.',
    remedy: 'Correct the named fields; docs/reference/json.md describes each request.',
  }),
  'runtime-directory-volatile': userFinal({
    reason: 'The runtime directory is wiped when its user logs out, and running programs would lose their sockets.',
    remedy: 'Run loginctl enable-linger for the user, or name another runtime directory in fleet.toml.',
  }),
  'subject-unknown': userFinal({
    reason: 'The fleet has nothing with that name.',
    remedy: 'Give the name of a service, or an id that idunn status or idunn history shows.',
  }),
  'target-unknown': userFinal({
    reason: 'The fleet has no binding for that service.',
    remedy: 'Run idunn status to see the services. To add one, run idunn up or idunn init in its repository.',
  }),
  'transaction-unknown': userFinal({
    reason: 'The history has no entry with that id.',
    remedy: 'Run idunn history to see the ids.',
  }),
  'nothing-admitted': userRetryable({
    reason: 'The service has no live release to verify.',
    remedy: 'Run idunn up SERVICE first.',
  }),
  'exec-busy': userRetryable({
    reason: 'The limit of concurrent commands is reached.',
    remedy: 'Close a shell that idunn exec opened, or wait for a command to end; idunn history shows those that run.',
  }),
  'exec-command-missing': userFinal({
    reason: 'The command is not a program that the release’s environment can start.',
    remedy: 'Name it by its path, absolute or from the release’s directory. For a line of shell, use sh -c.',
  }),
  'exec-ended': systemRetryable({
    reason: 'Idunn ended the command before it exited by itself.',
    remedy: 'Check how far it got, and run it again once idunn status shows the service serving.',
  }),
  'exec-not-read-only': userFinal({
    reason: 'This machine cannot make the state read-only for a command.',
    remedy: 'Install bubblewrap, or run idunn exec --with-lease, which may write the state.',
  }),
  'exec-not-serving': userRetryable({
    reason: 'A command can run only while its service is live.',
    remedy: 'Run idunn status to see why none runs; idunn up starts one.',
  }),
  'exec-not-started': systemRetryable({
    reason: 'The system did not start the command.',
    remedy: 'Run idunn doctor, and read the daemon log.',
  }),
  'exec-unknown': userFinal({
    reason: 'No command of that id runs.',
    remedy: 'Run idunn history to see how it ended.',
  }),
  'upload-incomplete': systemRetryable({
    reason: 'An upload broke off before its end; nothing of it is kept.',
    remedy: 'Repeat the command.',
  }),
  'upload-too-large': userFinal({
    reason: 'An upload is larger than its limit; nothing of it is kept.',
    remedy: 'Send less, or put it where the daemon can fetch it and name that place in the binding.',
  }),
  'verify-busy': userRetryable({
    reason: 'The limit of concurrent verifications is reached.',
    remedy: 'Run idunn verify again when one of them has ended.',
  }),
  'words-invalid': userFinal({
    reason: 'The command line is invalid; no request was sent.',
    remedy: 'Run idunn --help, or the command with --help, for the usage.',
  }),
});
