export { NGINX_HTTP, NGINX_STREAM } from '../proxies/capabilities.ts';
export { createNginxDriver } from './driver.ts';
export { tryNginx } from './try.ts';
