import { entries, systemFinal, systemRetryable, userFinal, userRetryable } from './entry.ts';

export const routerErrors = entries({
  'router-unreachable': systemRetryable({
    reason: 'The router of this fleet does not answer on its control socket.',
    remedy:
      'If it exited, Idunn restarts it. If it hangs, end the process in this message with kill -9, and Idunn ' +
      'starts another. See router.log.stderr in the log directory.',
  }),
  'router-answer-lost': systemRetryable({
    reason: 'The router was asked, but its answer did not arrive: the change may or may not have been made.',
    remedy: 'Run idunn status to see what is served before you act.',
  }),
  'router-start-failed': systemRetryable({
    reason: 'The router program could not be started.',
    remedy: 'Read the last lines of the router log, which idunn doctor shows, and run idunn doctor again.',
  }),
  'router-already-running': systemFinal({
    reason: 'A router of this fleet is already running.',
    remedy: 'Use the running one; run idunn doctor when it does not answer.',
  }),
  'router-busy': systemRetryable({
    reason: 'The router has in-memory state that its successor cannot take over yet.',
    remedy: 'No action is needed: it keeps serving, and a later attempt replaces it.',
  }),
  'router-state-unreadable': systemFinal({
    reason: 'The router cannot read its state file, and refuses to start without it.',
    remedy:
      'Restore the router state file from a backup; or move it and its journal away, start again, and run idunn up ' +
      'for each service.',
  }),
  'router-state-not-written': systemRetryable({
    reason: 'The router could not write its state file; it keeps serving its previous routes.',
    remedy: 'Free space on the disk of the state directory, or fix its permissions, and run the command again.',
  }),
  'router-state-not-synced': systemRetryable({
    reason: 'The router replaced its state file, but the sync of its directory was not confirmed.',
    remedy: 'Run the command again; a repeat confirms it.',
  }),
  'router-protocol-differs': systemFinal({
    reason: 'The running router speaks another version of the control protocol.',
    remedy: 'Stop the running router; it is started again from the installed files and serves its last snapshot.',
  }),
  'router-fleet-differs': userFinal({
    reason: 'The router behind the control socket belongs to another fleet.',
    remedy: 'Give each fleet a runtime directory of its own in fleet.toml.',
  }),
  'router-request-invalid': userFinal({
    reason: 'A control request to the router was malformed or beyond a limit.',
    remedy: 'Correct the values that are named in the binding, and run the command again.',
  }),
  'router-outdated': systemRetryable({
    reason: 'The running router is of another build of Idunn, and does not know all that the route asks for.',
    remedy: 'The daemon replaces it once no route holds or drains. Try again when idunn doctor says nothing of it.',
  }),
  'router-limit-reached': systemRetryable({
    reason: 'The router has reached its limit of routes, connections or observations.',
    remedy: 'Move some of the services to a fleet of their own, which has a router of its own.',
  }),
  'route-unknown': systemFinal({
    reason: 'The router has no such route.',
    remedy: 'Run idunn up for the service that owns the route.',
  }),
  'route-owned-by-another-target': userFinal({
    reason: 'The route name belongs to another service of the fleet.',
    remedy: 'Give the route a name of its own in the binding.',
  }),
  'route-listener-unavailable': userRetryable({
    reason: 'The router cannot listen on the address of the stable route.',
    remedy: 'Choose a free address and port in the binding, or end the program that holds it.',
  }),
  'route-stage-unknown': systemFinal({
    reason: 'The snapshot to be published is not staged; a newer one took its place or it was never acknowledged.',
    remedy: 'Run idunn status to see what is served; the deployment stages it again.',
  }),
  'request-hold-expired': systemRetryable({
    reason: 'The request was held during a switch and reached the route’s time limit.',
    remedy: 'Send the request again. The limit is route.hold_ms in the binding.',
  }),
  'request-hold-full': systemRetryable({
    reason: 'The service is being switched, and its route has reached its limit of held requests or bytes.',
    remedy: 'Send the request again. The limits are route.hold_requests and route.hold_bytes in the binding.',
  }),
  'request-cut-at-drain': systemRetryable({
    reason: 'The member that had the request left its route and did not answer before the end of its drain.',
    remedy: 'Send the request again if it is safe to repeat. The limit is rollout.drain_ms in the binding.',
  }),
  'request-malformed': userFinal({
    reason: 'The request is not well-formed HTTP, its method is unknown, or its body broke off.',
    remedy:
      'Percent-encode the target, end each line with CR LF, send all of the body, and use https:// only where the route has TLS.',
  }),
  'request-header-too-large': userFinal({
    reason: 'The header of the request is larger than 16 KiB.',
    remedy: 'Shorten the address, or send fewer or smaller cookies.',
  }),
  'request-body-too-large': userFinal({
    reason: 'The body of the request is larger than its route allows.',
    remedy: 'Send a smaller body, or raise route.limits.body_bytes in the binding.',
  }),
  'request-late': userRetryable({
    reason: 'The client took too long to send its request.',
    remedy: 'Send the request again, without a pause.',
  }),
  'route-connections-exhausted': systemRetryable({
    reason:
      'The service has as many open connections as its route allows, and none became free in time; nothing was sent.',
    remedy: 'Send the request again, or raise route.limits.connections in the binding.',
  }),
  'request-unforwardable': userFinal({
    reason: 'The request carries something that the router does not forward.',
    remedy: 'Correct the request line or the header.',
  }),
  'request-upgrade-unsupported': userFinal({
    reason: 'The route forwards no tunnels (CONNECT).',
    remedy: 'Connect to the service itself, or send the request to the route without a proxy.',
  }),
  'request-ambiguous': userFinal({
    reason:
      'The request can be read in more than one way: two Host or framing fields, or a target that is not its Host.',
    remedy: 'Send one Host field that names the target, and one way to tell the end of the body.',
  }),
  'exchange-fault': systemRetryable({
    reason: 'An internal router error ended this request; other requests were not affected.',
    remedy: 'Check whether the request took effect before you repeat it; router.log in the log directory says more.',
  }),
  'exchange-faults-repeated': systemRetryable({
    reason: 'Internal router errors repeatedly end requests of this route; other requests are not affected.',
    remedy:
      'Report the exchange-fault lines of router.log in the log directory; they contain no request data. The ' +
      'incident closes after ten minutes without an error.',
  }),
  'request-path-ambiguous': userFinal({
    reason: 'Several websites share this host name by path prefix, and the path can be read in more than one way.',
    remedy:
      'Send the path without dot segments, and write its prefix exactly, without doubled slashes or encoded characters.',
  }),
  'request-address-forbidden': userFinal({
    reason: 'The website accepts only listed client addresses, and this one is not among them.',
    remedy: 'The owner admits it with idunn domain allow, and lists a proxy in route.trusted_proxies.',
  }),
  'request-path-unrouted': userFinal({
    reason: 'No route of this host name has a prefix that the path begins with.',
    remedy: 'Check the path; the prefixes of a route are those of its binding, route.prefixes.',
  }),
  'request-misdirected': userFinal({
    reason:
      'No route of this address has the name that the request is for, or its connection was made for another name.',
    remedy: 'Check the host name and its DNS record; the names of a route are those of its binding, route.names.',
  }),
  'route-certificate-unusable': userRetryable({
    reason: 'A certificate of the route is unusable; the router keeps serving the previous one, if any.',
    remedy:
      'Install a PEM certificate with its chain and private key, readable by Idunn’s user (the key by that user ' +
      'only); the router reloads them.',
  }),
  'route-certificate-expiring': userRetryable({
    reason: 'A certificate of the route expires soon, or has expired.',
    remedy:
      'Renew it and replace the old pair of files; the router reloads them. With ACME, run idunn certificate list.',
  }),
  'route-without-member': systemRetryable({
    reason: 'The service is not running, or is not ready to answer.',
    remedy: 'Run idunn status; idunn up brings the service up.',
  }),
  'backend-unreachable': systemRetryable({
    reason: 'The router could not connect to the route’s member; the request was not sent.',
    remedy: 'Send the request again; idunn status shows whether the service is being restarted.',
  }),
  'backend-answer-lost': systemRetryable({
    reason:
      'The member of the route ended the connection before it answered, or its answer was malformed; the request may have been carried out.',
    remedy: 'Check whether the request took effect before you repeat it.',
  }),
  'backend-answer-late': systemRetryable({
    reason: 'The member of the route did not answer in time; the request may have been carried out.',
    remedy:
      'Check whether the request took effect before you repeat it; route.limits.first_byte_ms in the binding sets the time.',
  }),
});
