import { entries, systemRetryable, userFinal, userRetryable } from '../entry.ts';

export const trafficErrors = entries({
  'router-address-not-private': userFinal({
    reason: 'The address of a router of the region is not an IP address of a private network with a port.',
    remedy: 'Give the machines a private network or a VPN, and set address in [region] to an IP address in it.',
  }),
  'router-address-unavailable': userRetryable({
    reason: 'The router cannot listen on the address at which the other machines of the region reach it.',
    remedy:
      'Check that address in [region] belongs to this machine and that its port is free. The router keeps trying.',
  }),
  'router-without-region': systemRetryable({
    reason: 'The router has not been told of its region.',
    remedy: 'Try again. The daemon tells the router whenever it connects to it.',
  }),
  'route-certificate-awaited': systemRetryable({
    reason: 'This machine does not have the certificate of a route of the region yet.',
    remedy: 'Wait until the service’s machine has obtained it; idunn status there shows the order.',
  }),
  'service-name-taken': userRetryable({
    reason: 'A service of this machine alone has the name of a service of the region, and keeps its route here.',
    remedy:
      'To keep only the one of the region, run idunn remove NAME on this machine and delete its binding. To keep ' +
      'both, deploy the local one under another name first.',
  }),
  'request-without-home': systemRetryable({
    reason: 'No machine of the region runs this service at the moment. The request was not carried out.',
    remedy: 'Send the request again. Run idunn status to see what the service waits for.',
  }),
  'request-passed-too-often': systemRetryable({
    reason: 'The service moved again while the request followed it. The request was not carried out.',
    remedy: 'Send the request again.',
  }),
  'request-home-unreachable': systemRetryable({
    reason: 'The machine that runs this service does not answer. The request was not carried out.',
    remedy: 'Send the request again. Run idunn status to see the machines of the region.',
  }),
  'request-home-lost': systemRetryable({
    reason: 'The machine that runs this service stopped answering. The request may have been carried out.',
    remedy: 'Send the request again if that is safe. Run idunn status to see the machines of the region.',
  }),
});
