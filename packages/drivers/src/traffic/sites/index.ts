export { createSiteDriver } from './driver.ts';
export { FileServer, fileServerBuild } from './file-server.ts';
export { isFileServer } from './protocol.ts';
export { SiteRoutes } from './routes.ts';
