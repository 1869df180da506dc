import { entries } from './entry.ts';

export const setupErrors = entries({
  'unit-failed': {
    reason: 'systemd did not do what it was asked with the daemon’s unit.',
    remedy: 'Run systemctl status with the unit’s name, correct the cause, and run the command again.',
    blame: 'system',
    retry: 'retryable',
  },
});
