import { entries, systemRetryable, userFinal, userRetryable } from './entry.ts';

export const certificatesErrors = entries({
  'acme-not-configured': userFinal({
    reason: 'A binding asks for certificates by ACME, and the fleet names no authority.',
    remedy:
      'Add [acme] to fleet.toml, with directory = "https://acme-v02.api.letsencrypt.org/directory" (or another authority) and agree_to_terms = true.',
  }),
  'certificate-authority-unreachable': systemRetryable({
    reason: 'The certificate authority could not be reached, or failed.',
    remedy:
      'Check acme.directory in fleet.toml and the network; a private authority needs acme.ca_file. Idunn tries again by itself.',
  }),
  'certificate-name-unproven': userRetryable({
    reason: 'The certificate authority did not reach this router under the host name.',
    remedy:
      'Point the name’s A and AAAA records at this machine, and open port 80 or 443 to the route. Then run idunn certificate renew NAME.',
  }),
  'certificate-not-stored': systemRetryable({
    reason: 'A certificate, its order or the account key could not be kept in the state directory.',
    remedy: 'Free some space or correct the file that is named, then run idunn certificate renew NAME.',
  }),
  'certificate-order-failed': systemRetryable({
    reason: 'A name has no certificate, or its renewal keeps failing.',
    remedy: 'Run idunn doctor for the remedy. Idunn tries again by itself; idunn certificate renew NAME tries at once.',
  }),
  'certificate-rate-limited': systemRetryable({
    reason: 'The certificate authority accepts no order for the name now.',
    remedy: 'Wait: Idunn orders again when the authority allows it. idunn certificate list shows the time.',
  }),
  'certificate-refused': userRetryable({
    reason: 'The certificate authority refused the account or the order.',
    remedy: 'Correct what it names, in route.names or [acme] of fleet.toml, then run idunn certificate renew NAME.',
  }),
  'certificate-unknown': userFinal({
    reason: 'No running service asks for a certificate of that name.',
    remedy: 'Add the name to route.names, set acme = true under [route.tls], and run idunn up.',
  }),
});
