import { entries, systemRetryable } from '../entry.ts';

export const firewallErrors = entries({
  'firewall-not-applied': systemRetryable({
    reason: 'Idunn cannot bring its table of the firewall into line with the routes.',
    remedy:
      'Install nftables and run the daemon as root; Idunn keeps trying. If no allow is recorded, run idunn restart.',
  }),
});
