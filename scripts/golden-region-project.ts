// Runs the bundled command of this commit on two booted servers with Docker, and keeps as a golden file the bucket of a
// region that uses format 4. packages/daemon/golden/README.md says how to run it.
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { GUESTBOOK } from '../tests/e2e/lib/guestbook.ts';
import { commitOn, sleepsOn, stageProjectRegion } from '../tests/e2e/lib/region-projects.ts';
import { keep, keepBucket } from './lib/golden.ts';

await using ends = new AsyncDisposableStack();
const scope = { passed: true, after: (end: () => Promise<void>) => ends.defer(end), diagnostic: console.error };
const stage = await stageProjectRegion(scope, { dockers: ['debian', 'debian'] });
const [web1, web2] = [stage.host('web1'), stage.host('web2')];
const sign = (name: string) => web1.sh(`curl -sSf -m 120 -X POST 'localhost:8080/cgi-bin/entries?${name}'`);

// A Compose project with a built image and a volume. It enters the region, gets a second entry, and moves asleep.
const directory = await commitOn(web1, 'guestbook', GUESTBOOK);
await web1.sh('idunn up guestbook --yes --allow-root --website web:80', { directory });
await sign('first');
const binding = web1.path('/etc/idunn/bindings/guestbook.toml');
writeFileSync(binding, readFileSync(binding, 'utf8').replace('[route]\n', '[route]\nsleep_after = "5s"\n'));
appendFileSync(binding, '\n[region]\n');
await web1.sh('idunn up guestbook', { directory });
await stage.safeOn(web1, 'guestbook');
await sign('second');
await sleepsOn(web1, 'guestbook');
await web1.sh('idunn move guestbook web2 --timeout 120');
await sleepsOn(web2, 'guestbook');

await web1.sh('mkdir /root/kept; tar -czf /root/kept/format-4-keys.tar.gz -C /var/lib/idunn/main/state keys');
const folder = keep(web1, 'daemon');
await Promise.all([web1.powerOff(), web2.powerOff()]);
// The one large object is the layer with BusyBox, which has a licence of its own.
await keepBucket(stage.minio, join(folder, 'format-4-bucket.json.gz'), 100_000);
