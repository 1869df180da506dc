import { entries, SYSTEM_FINAL, SYSTEM_RETRYABLE, USER_FINAL, USER_RETRYABLE } from './entry.ts';

export const routerErrors = entries({
  'router-unreachable': {
    reason: 'The router of this fleet does not answer on its control socket.',
    remedy:
      'If it exited, Idunn restarts it. If it hangs, end the process in this message with kill -9, and Idunn ' +
      'starts another. See router.log.stderr in the log directory.',
    ...SYSTEM_RETRYABLE,
  },
  'router-answer-lost': {
    reason: 'The router was asked, but its answer did not arrive: the change may or may not have been made.',
    remedy: 'Run idunn status to see what is served before you act.',
    ...SYSTEM_RETRYABLE,
  },
  'router-start-failed': {
    reason: 'The router program could not be started.',
    remedy: 'Read the last lines of the router log, which idunn doctor shows, and run idunn doctor again.',
    ...SYSTEM_RETRYABLE,
  },
  'router-already-running': {
    reason: 'A router of this fleet is already running.',
    remedy: 'Use the running one; run idunn doctor when it does not answer.',
    ...SYSTEM_FINAL,
  },
  'router-busy': {
    reason: 'The router has in-memory state that its successor cannot take over yet.',
    remedy: 'No action is needed: it keeps serving, and a later attempt replaces it.',
    ...SYSTEM_RETRYABLE,
  },
  'router-state-unreadable': {
    reason: 'The router cannot read its state file, and refuses to start without it.',
    remedy:
      'Restore the router state file from a backup; or move it and its journal away, start again, and run idunn up for each target.',
    ...SYSTEM_FINAL,
  },
  'router-state-not-written': {
    reason: 'The router could not write its state file; it keeps serving its previous routes.',
    remedy: 'Free space on the disk of the state directory, or fix its permissions, and run the command again.',
    ...SYSTEM_RETRYABLE,
  },
  'router-state-not-synced': {
    reason: 'The router replaced its state file, but the sync of its directory was not confirmed.',
    remedy: 'Run the command again; a repeat confirms it.',
    ...SYSTEM_RETRYABLE,
  },
  'router-protocol-differs': {
    reason: 'The running router speaks another version of the control protocol.',
    remedy: 'Stop the running router; it is started again from the installed files and serves its last snapshot.',
    ...SYSTEM_FINAL,
  },
  'router-fleet-differs': {
    reason: 'The router behind the control socket belongs to another fleet.',
    remedy: 'Give each fleet a runtime directory of its own in fleet.toml.',
    ...USER_FINAL,
  },
  'router-request-invalid': {
    reason: 'A control request to the router was malformed or beyond a limit.',
    remedy: 'Correct the values that are named in the binding, and run the command again.',
    ...USER_FINAL,
  },
  'router-outdated': {
    reason: 'The running router is of another build of Idunn, and does not know all that the route asks for.',
    remedy: 'The daemon replaces it once no route holds or drains. Try again when idunn doctor says nothing of it.',
    ...SYSTEM_RETRYABLE,
  },
  'router-limit-reached': {
    reason: 'The router has reached its limit of routes, connections or observations.',
    remedy: 'Move some of the targets to a fleet of their own, which has a router of its own.',
    ...SYSTEM_RETRYABLE,
  },
  'route-unknown': {
    reason: 'The router has no such route.',
    remedy: 'Run idunn up for the target that owns the route.',
    ...SYSTEM_FINAL,
  },
  'route-owned-by-another-target': {
    reason: 'The route name belongs to another target of the fleet.',
    remedy: 'Give the route a name of its own in the binding.',
    ...USER_FINAL,
  },
  'route-listener-unavailable': {
    reason: 'The router cannot listen on the address of the stable route.',
    remedy: 'Choose a free address and port in the binding, or end the program that holds it.',
    ...USER_RETRYABLE,
  },
  'route-stage-unknown': {
    reason: 'The snapshot to be published is not staged; a newer one took its place or it was never acknowledged.',
    remedy: 'Run idunn status to see what is served; the deployment stages it again.',
    ...SYSTEM_FINAL,
  },
  'request-hold-expired': {
    reason: 'The request was held during a switch and reached the route’s time limit.',
    remedy: 'Send the request again. The limit is route.hold_ms in the binding.',
    ...SYSTEM_RETRYABLE,
  },
  'request-hold-full': {
    reason: 'The service is being switched, and its route has reached its limit of held requests or bytes.',
    remedy: 'Send the request again. The limits are route.hold_requests and route.hold_bytes in the binding.',
    ...SYSTEM_RETRYABLE,
  },
  'request-cut-at-drain': {
    reason: 'The member that had the request left its route and did not answer before the end of its drain.',
    remedy: 'Send the request again if it is safe to repeat. The limit is rollout.drain_ms in the binding.',
    ...SYSTEM_RETRYABLE,
  },
  'request-malformed': {
    reason: 'The request is not well-formed HTTP, its method is unknown, or its body broke off.',
    remedy:
      'Percent-encode the target, end each line with CR LF, send all of the body, and use https:// only where the route has TLS.',
    ...USER_FINAL,
  },
  'request-header-too-large': {
    reason: 'The header of the request is larger than 16 KiB.',
    remedy: 'Shorten the address, or send fewer or smaller cookies.',
    ...USER_FINAL,
  },
  'request-body-too-large': {
    reason: 'The body of the request is larger than its route allows.',
    remedy: 'Send a smaller body, or raise route.limits.body_bytes in the binding.',
    ...USER_FINAL,
  },
  'request-late': {
    reason: 'The client took too long to send its request.',
    remedy: 'Send the request again, without a pause.',
    ...USER_RETRYABLE,
  },
  'route-connections-exhausted': {
    reason:
      'The service has as many open connections as its route allows, and none became free in time; nothing was sent.',
    remedy: 'Send the request again, or raise route.limits.connections in the binding.',
    ...SYSTEM_RETRYABLE,
  },
  'request-unforwardable': {
    reason: 'The request carries something that the router does not forward.',
    remedy: 'Correct the request line or the header.',
    ...USER_FINAL,
  },
  'request-upgrade-unsupported': {
    reason: 'The route forwards no tunnels (CONNECT).',
    remedy: 'Connect to the service itself, or send the request to the route without a proxy.',
    ...USER_FINAL,
  },
  'request-ambiguous': {
    reason:
      'The request can be read in more than one way: two Host or framing fields, or a target that is not its Host.',
    remedy: 'Send one Host field that names the target, and one way to tell the end of the body.',
    ...USER_FINAL,
  },
  'exchange-fault': {
    reason: 'An internal router error ended this request; other requests were not affected.',
    remedy: 'Check whether the request took effect before you repeat it; router.log in the log directory says more.',
    ...SYSTEM_RETRYABLE,
  },
  'exchange-faults-repeated': {
    reason: 'Internal router errors repeatedly end requests of this route; other requests are not affected.',
    remedy:
      'Report the exchange-fault lines of router.log in the log directory; they contain no request data. The ' +
      'incident closes after ten minutes without an error.',
    ...SYSTEM_RETRYABLE,
  },
  'request-path-ambiguous': {
    reason: 'Several routes share this host name by path prefix, and the path can be read in more than one way.',
    remedy: 'Send the path without dot segments, and write its prefix without doubled slashes or encoded characters.',
    ...USER_FINAL,
  },
  'request-path-unrouted': {
    reason: 'No route of this host name has a prefix that the path begins with.',
    remedy: 'Check the path; the prefixes of a route are those of its binding, route.prefixes.',
    ...USER_FINAL,
  },
  'request-misdirected': {
    reason:
      'No route of this address has the name that the request is for, or its connection was made for another name.',
    remedy: 'Check the host name and its DNS record; the names of a route are those of its binding, route.names.',
    ...USER_FINAL,
  },
  'route-certificate-unusable': {
    reason: 'A certificate of the route is unusable; the router keeps serving the previous one, if any.',
    remedy:
      'Install a PEM certificate with its chain and private key, readable by Idunn’s user (the key by that user ' +
      'only); the router reloads them.',
    ...USER_RETRYABLE,
  },
  'route-certificate-expiring': {
    reason: 'A certificate of the route expires soon, or has expired.',
    remedy:
      'Renew it and replace the old pair of files; the router reloads them. With ACME, run idunn certificate list.',
    ...USER_RETRYABLE,
  },
  'route-without-member': {
    reason: 'The route has no member that could answer.',
    remedy: 'Run idunn status; idunn up brings the target up.',
    ...SYSTEM_RETRYABLE,
  },
  'backend-unreachable': {
    reason: 'The router could not connect to the route’s member; the request was not sent.',
    remedy: 'Send the request again; idunn status shows whether the service is being restarted.',
    ...SYSTEM_RETRYABLE,
  },
  'backend-answer-lost': {
    reason:
      'The member of the route ended the connection before it answered, or its answer was malformed; the request may have been carried out.',
    remedy: 'Check whether the request took effect before you repeat it.',
    ...SYSTEM_RETRYABLE,
  },
  'backend-answer-late': {
    reason: 'The member of the route did not answer in time; the request may have been carried out.',
    remedy:
      'Check whether the request took effect before you repeat it; route.limits.first_byte_ms in the binding sets the time.',
    ...SYSTEM_RETRYABLE,
  },
});
