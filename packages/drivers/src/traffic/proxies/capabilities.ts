import type { RouteCapabilities } from '@idunn/authority';
import type { RouteContract } from '@idunn/config';
import { carrierFor } from './dispatch.ts';

export const NGINX_HTTP: RouteCapabilities = {
  holdsRequests: true,
  countsOpenRequests: true,
  identifiesMember: true,
  protectsOpenRequests: false,
};
export const NGINX_STREAM: RouteCapabilities = { ...NGINX_HTTP, holdsRequests: false, identifiesMember: false };

export const nginxCapabilities = ({ protocol }: RouteContract): RouteCapabilities =>
  protocol === 'http' ? NGINX_HTTP : NGINX_STREAM;

/** A route's capabilities, for when its driver is loaded on another machine. `undefined` means all of them. */
export const routeCapabilities = (route: RouteContract): RouteCapabilities | undefined =>
  carrierFor(route) === 'nginx' ? nginxCapabilities(route) : undefined;
