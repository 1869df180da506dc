import { mkdirSync, writeFileSync } from 'node:fs';
import type { Outcome } from '@idunn/kernel';
import { asks } from './control/protocol.ts';
import { type RouteSettings, routeSettingsDirectory, routeSettingsFile } from './model/route-settings.ts';
import type { Published, Router } from './router.ts';

/**
 * The settings of a router in a pod. It keeps no access log, because nobody could read one there. It is transparent,
 * because the service must get the headers of its ingress unchanged.
 */
const SETTINGS: RouteSettings = { schema: 'idunn.route-settings/v1', accessLog: false, transparent: true };

/** Serves the route of `--route`, which is a `stage` request as JSON. A router in a pod must start without a daemon. */
export async function serveGivenRoute(router: Router, stateFile: string, json: string): Promise<Outcome<Published>> {
  const request = asks.stage.parse(JSON.parse(json));
  const directory = routeSettingsDirectory(stateFile);
  mkdirSync(directory, { recursive: true });
  writeFileSync(routeSettingsFile(directory, request.target), JSON.stringify(SETTINGS));
  router.settings.reload(request.target);
  const staged = await router.stage(request);
  return staged.ok ? router.publish(staged.value) : staged;
}
