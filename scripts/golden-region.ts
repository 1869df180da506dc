// Runs the bundled command of this commit on two booted servers, and keeps as a golden file the bucket of a region that
// uses format 3. packages/daemon/golden/README.md says how to run it.
import { join } from 'node:path';
import { isSafe, serviceIn, stageRegion } from '../proofs/lib/region/stage.ts';
import { bindOrders } from '../tests/e2e/lib/region-orders.ts';
import { COMMIT, keep, keepBucket, write } from './lib/golden.ts';

const SITE_RECIPE = `schema = "idunn.recipe/v1"
target = "site"
artifact = [{ id = "site", path = "public", kind = "directory" }]
static_release = { artifact = "site" }
`;

const siteBinding = (commit: string): string => `schema = "idunn.binding/v1"
target = "site"
source = { origin = "/srv/src", ref = "refs/heads/main", minimum_revision = "${commit}", recipe = "recipe.toml" }
workload.driver = "static-release"
route.listen = { host = "0.0.0.0", port = 8082 }
[region]
`;

await using ends = new AsyncDisposableStack();
const scope = { passed: true, after: (end: () => Promise<void>) => ends.defer(end), diagnostic: console.error };
const stage = await stageRegion(scope, { hosts: 2 });
const [web1, web2] = [stage.host('web1'), stage.host('web2')];
const servesOn = (home: string) =>
  stage.until(`orders serves on ${home}`, (region) => {
    const orders = serviceIn(region, 'orders');
    return orders?.home === home && orders.state === 'serving' && (!web2.isOn() || isSafe(orders));
  });

// A static site in maintenance.
write(web1, '/srv/src/public/index.html', 'A page\n');
write(web1, '/srv/src/recipe.toml', SITE_RECIPE);
const first = await web1.sh(`cd /srv/src; git init -q -b main; git add -A; ${COMMIT} -m First; git rev-parse HEAD`);
write(web1, '/etc/idunn/bindings/site.toml', siteBinding(first.trim()));
await web1.sh(`idunn up site --operation-id launch-1; idunn maintenance on site --reason 'a new look'`);

// A service on PostgreSQL, with a job. It moves, and then fails over by the database's fence.
await bindOrders(scope, stage, 'failover_without_confirmation = true');
await web1.sh('idunn up orders; idunn job run orders nightly');
await servesOn('web1');
await web1.sh('idunn move orders web2');
await servesOn('web2');
await web2.powerOff();
await servesOn('web1');

await web1.sh('mkdir /root/kept; tar -czf /root/kept/format-3-keys.tar.gz -C /var/lib/idunn/main/state keys');
const folder = keep(web1, 'daemon');
await web1.powerOff();
await keepBucket(stage.minio, join(folder, 'format-3-bucket.json.gz'));
