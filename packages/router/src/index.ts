export { type AccessRecord, accessDirectory, accessFiles, parseAccessLine } from './access/format.ts';
export { type Answers, type Ask, type Hello, type Notice, type Operation, PROTOCOL } from './control/protocol.ts';
export type { Reached, RouterEntrance } from './forwarding/schema.ts';
export { OBSERVE_HEADER } from './http/fields.ts';
export { WAKE_MS } from './limits.ts';
export type { SampledLogin } from './logins/model.ts';
export { loginDigest, loginHash } from './model/password.ts';
export { addressText, nameToAsk, placesOf, type RouteAddress, reachable } from './model/place.ts';
export {
  type RouteSettings,
  readRouteSettings,
  routeSettingsDirectory,
  routeSettingsFile,
  type Sleep,
  targetsWithRouteSettings,
  type VisitorSettings,
} from './model/route-settings.ts';
export { membersSchema } from './model/schema.ts';
export {
  decidePublish,
  decideStage,
  type MemberProcess,
  memberOf,
  type RouteRecord,
  type Snapshot,
  type StagedMember,
  type StageRequest,
} from './model/snapshot.ts';
export { routerBuild, routerProgram } from './program.ts';
export type { RouteMetrics, WebsiteMetrics } from './proxy/route-counts.ts';
export { type DaemonLink, dialDaemon, memberSocket } from './region/daemon-link.ts';
export type { StampHeard, TrafficProblem } from './region/schema.ts';
export type { RouterMetrics } from './router.ts';
export { acmeDirectory, acmeFiles, type PendingChallenge } from './tls/acme.ts';
export { readPair } from './tls/pair.ts';
export { placeholderCredentials } from './tls/placeholder.ts';
export { isWildcardName, wildcardOver } from './tls/wildcards.ts';
export { RETURN_PATH, signToken } from './visits/token.ts';
