export { createNginxDriver, NGINX_HTTP, NGINX_STREAM } from './driver.ts';
export { tryNginx } from './try.ts';
