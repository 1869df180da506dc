import { entries, userFinal } from '../entry.ts';

export const systemdErrors = entries({
  'systemd-cannot': userFinal({
    reason: 'The binding asks the systemd driver for something that a unit cannot have here.',
    remedy: 'Change the field that is named: docs/guides/systemd.md lists what the driver takes.',
  }),
  'unit-not-started': userFinal({
    reason: 'The unit was refused by systemd, or its process could not be set up.',
    remedy: 'Read journalctl -u UNIT, and check the mounts, devices and user in the binding: docs/guides/systemd.md.',
  }),
});
