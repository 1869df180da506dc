import { entries, SYSTEM_RETRYABLE, USER_FINAL, USER_RETRYABLE } from './entry.ts';

export const certificatesErrors = entries({
  'acme-not-configured': {
    reason: 'A binding asks for certificates by ACME, and the fleet names no authority.',
    remedy:
      'Add [acme] to fleet.toml, with directory = "https://acme-v02.api.letsencrypt.org/directory" (or another authority) and agree_to_terms = true.',
    ...USER_FINAL,
  },
  'certificate-authority-unreachable': {
    reason: 'The certificate authority could not be reached, or failed.',
    remedy:
      'Check acme.directory in fleet.toml and the network; a private authority needs acme.ca_file. Idunn tries again by itself.',
    ...SYSTEM_RETRYABLE,
  },
  'certificate-name-unproven': {
    reason: 'The certificate authority did not reach this router under the host name.',
    remedy:
      'Point the name’s A and AAAA records at this machine, and open port 80 or 443 to the route. Then run idunn certificate renew NAME.',
    ...USER_RETRYABLE,
  },
  'certificate-not-stored': {
    reason: 'A certificate, its order or the account key could not be kept in the state directory.',
    remedy: 'Free some space or correct the file that is named, then run idunn certificate renew NAME.',
    ...SYSTEM_RETRYABLE,
  },
  'certificate-order-failed': {
    reason: 'A name has no certificate, or its renewal keeps failing.',
    remedy: 'Run idunn doctor for the remedy. Idunn tries again by itself; idunn certificate renew NAME tries at once.',
    ...SYSTEM_RETRYABLE,
  },
  'certificate-rate-limited': {
    reason: 'The certificate authority accepts no order for the name now.',
    remedy: 'Wait: Idunn orders again when the authority allows it. idunn certificate list shows the time.',
    ...SYSTEM_RETRYABLE,
  },
  'certificate-refused': {
    reason: 'The certificate authority refused the account or the order.',
    remedy: 'Correct what it names, in route.names or [acme] of fleet.toml, then run idunn certificate renew NAME.',
    ...USER_RETRYABLE,
  },
  'certificate-unknown': {
    reason: 'No running target asks for a certificate of that name.',
    remedy: 'Add the name to route.names, set acme = true under [route.tls], and run idunn up.',
    ...USER_FINAL,
  },
});
