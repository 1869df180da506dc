import { containersErrors } from './drivers/containers.ts';
import { firewallErrors } from './drivers/firewall.ts';
import { haproxyErrors } from './drivers/haproxy.ts';
import { managersErrors } from './drivers/managers.ts';
import { nginxErrors } from './drivers/nginx.ts';
import { nomadErrors } from './drivers/nomad.ts';
import { proxiesErrors } from './drivers/proxies.ts';
import { systemdErrors } from './drivers/systemd.ts';

/** Errors of the drivers that a binding chooses in place of the built-in ones. */
export const optionalDriversErrors = {
  ...containersErrors,
  ...firewallErrors,
  ...haproxyErrors,
  ...managersErrors,
  ...nginxErrors,
  ...nomadErrors,
  ...proxiesErrors,
  ...systemdErrors,
};
