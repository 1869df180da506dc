import { entries, systemRetryable, userFinal, userRetryable } from './entry.ts';

export const remoteErrors = entries({
  'ssh-missing': userRetryable({
    reason: 'The program ssh cannot be started.',
    remedy: 'Install the OpenSSH client, and put ssh on the PATH.',
  }),
  'host-unreachable': systemRetryable({
    reason: 'The OpenSSH client could not connect to the server.',
    remedy: 'Check the server’s name and port, the network, and your ssh configuration.',
  }),
  'host-key-untrusted': userFinal({
    reason: 'The server’s host key is unknown, or differs from the known one.',
    remedy: 'Compare it with /etc/ssh/ssh_host_ed25519_key.pub on the server, then put it into your known_hosts file.',
  }),
  'host-login-refused': userFinal({
    reason: 'The server accepted none of the keys that ssh offered.',
    remedy: 'Check the user’s name, that ssh has your key, and that the user’s authorized_keys file lists it.',
  }),
  'host-idunn-missing': userFinal({
    reason: 'A command that ssh runs on the server does not find idunn.',
    remedy: 'Run idunn setup with this --host, or link an installed command into /usr/local/bin or ~/.local/bin there.',
  }),
  'host-sudo-refused': userFinal({
    reason: 'The server’s sudo is missing, wants a password, or does not allow the command.',
    remedy: 'Log in as root, or add "USER ALL=(root) NOPASSWD: /usr/local/bin/idunn bridge" with visudo on the server.',
  }),
  'host-version-mismatch': userFinal({
    reason: 'The versions of Idunn here and on the server cannot talk to each other.',
    remedy: 'Install the newer version here, and run idunn upgrade with this --host.',
  }),
  'host-answer-unexpected': userFinal({
    reason: 'The login succeeded, but something other than Idunn answered.',
    remedy:
      'Check the user’s shell. For a command that ssh runs, its login scripts must not read input or start another shell.',
  }),
  'server-install-failed': userRetryable({
    reason: 'Idunn, or a package that is needed, could not be installed on the server.',
    remedy: 'Remove the cause, and run the command again. It keeps what is already done.',
  }),
  'host-lost': systemRetryable({
    reason: 'The connection to the server broke.',
    remedy: 'What the daemon has recorded goes on without it.',
  }),
  'command-not-remote': userFinal({
    reason: 'The command works on the server’s own files, so it does not run with --host or IDUNN_HOST.',
    remedy: 'Run it on the server, with the ssh line that the refusal shows.',
  }),
  'linux-required': userFinal({
    reason: 'A fleet runs only on Linux, and the command names no server.',
    remedy: 'Add --host ssh://USER@SERVER, or set IDUNN_HOST. For a new server, begin with idunn setup --host.',
  }),
  'access-denied': userFinal({
    reason: 'A restricted key asked for something other than a deployment of its service.',
    remedy: 'Use a key that is not restricted. On the server, idunn access list shows what each key may deploy.',
  }),
  'access-key-invalid': userFinal({
    reason: 'What was given is not one OpenSSH public key.',
    remedy: 'Make a key with ssh-keygen -t ed25519 -N "" -f NAME, and give the file NAME.pub.',
  }),
  'access-key-exists': userFinal({
    reason: 'The authorized_keys file has this key, or a restricted key of this name, already.',
    remedy: 'Give each pipeline and service a new key and a name of its own, or run idunn access remove NAME first.',
  }),
  'access-key-unknown': userFinal({
    reason: 'The authorized_keys file has no restricted key of this name.',
    remedy: 'Run idunn access list.',
  }),
});
