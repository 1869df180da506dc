export {
  type DaemonLink,
  dialDaemon,
  loginDigest,
  loginHash,
  memberSocket,
  RETURN_PATH,
  type Reached,
  type RouteMetrics,
  type RouterEntrance,
  type RouterMetrics,
  routerBuild,
  routerProgram,
  type SampledLogin,
  type Sleep,
  signToken,
  type TrafficProblem,
  type VisitorSettings,
  WAKE_MS,
} from '@idunn/router';
export {
  type AccessBatches,
  type AccessChoice,
  type AccessRecord,
  readAccessLog,
  redactPaths,
} from './access-reader.ts';
export { barTo } from './bar.ts';
export { createRouterDriver, type RouterDriver, type RouterDriverOptions, type RouterStatus } from './driver.ts';
export { memberProcess } from './own-member.ts';
export { type RouteFiles, type RouteSettings, routeFiles } from './settings-files.ts';
