export { removeFromEngine } from './clear.ts';
export type { PortRoutes, ServedPort } from './context.ts';
export { openProjectDriver, type ProjectDriver } from './driver.ts';
export type { NotedAddress } from './notes.ts';
export type { ProjectHandle } from './supervisor.ts';
