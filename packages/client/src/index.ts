export type * from '@idunn/schemas';
export { type Answer, answered, type DeepReadonly, declined } from '@idunn/schemas/answer';
export {
  API_HEADER,
  API_VERSION,
  FLEET_ENDED_STATUS,
  KEY_HEADER,
  MEMBER_HEADER,
  OPERATOR_SOCKET,
  PAGE_RELAY,
  REVOCATIONS,
  SOCKET_PATH_LIMIT_BYTES,
  THIS_MEMBER,
} from './api.ts';
export { type Client, createClient, type LogQuery } from './client.ts';
export {
  type Account,
  defaultDirectories,
  type FleetDirectories,
  fleetDirectories,
  fleetIdIn,
  operatorSocket,
} from './fleet/directories.ts';
export {
  checkFleetTrusted,
  FLEET_FILE,
  type Located,
  type LocateRequest,
  locateFleet,
  POINTER_FILE,
} from './fleet/locate.ts';
export { type BoundNeeds, boundNeeds } from './fleet/needs.ts';
export { OBSERVER } from './fleet/observer-target.ts';
export { profileNames } from './fleet/profiles.ts';
export { type BoundInterpreter, boundInterpreters } from './fleet/programs.ts';
export { type BoundSource, boundSource } from './fleet/source.ts';
export { readToml } from './fleet/toml.ts';
export { targetHealthOf } from './health.ts';
export { requestOf } from './transport/calls.ts';
export { EventStreamParser, type StreamMessage } from './transport/event-stream.ts';
export { type Followed, type FollowRequest, follow } from './transport/follow.ts';
export { type ApiRequest, daemonUnreachable, open as openRequest, readAnswer } from './transport/request.ts';
export type { DaemonAddress, DaemonTunnel } from './transport/tunnel.ts';
export { upload } from './transport/upload.ts';
