import { entries, systemRetryable, userFinal } from './entry.ts';

export const setupErrors = entries({
  'setup-conflict': userFinal({
    reason: 'The fleet cannot be set up as it is: a unit, a file or another fleet is in the way.',
    remedy: 'Do what the message says, and run idunn setup again. Nothing was changed.',
  }),
  'setup-failed': systemRetryable({
    reason: 'One step of idunn setup failed; the steps before it are done.',
    remedy: 'Correct the cause in the message, and run the same command again: it goes on from that step.',
  }),
  'systemd-missing': userFinal({
    reason: 'This machine does not run systemd, so idunn setup has no unit to write.',
    remedy:
      'Run idunn up --fleet DIRECTORY beside a compose file, or else idunn init --fleet DIRECTORY. ' +
      'Have this machine’s init system or container run idunn daemon.',
  }),
  'unit-failed': systemRetryable({
    reason: 'The daemon’s systemd unit could not be stopped.',
    remedy: 'Run systemctl status with the unit’s name, correct the cause, and run the command again.',
  }),
});
