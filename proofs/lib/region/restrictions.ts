import { existsSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import type { LifeAnswer } from '@idunn/client';
import { makePackage } from '../../../tests/e2e/lib/packages.ts';
import type { Host } from '../../../tests/e2e/lib/region.ts';
import { lacksRelease } from '../../../tests/e2e/lib/released.ts';
import { type Claim, claim } from '../proof.ts';
import { withScope } from '../stage.ts';
import { commitFix, revoke, servingBuild, unconfirmed } from './builds.ts';
import { ALMANAC, isSafe, type RegionStage, serviceIn, stageRegion } from './stage.ts';
import { stored } from './writers.ts';

const POLICY = '/etc/idunn/policies/web.toml';
const TRUSTING = 'schema = "idunn.policy/v1"\n[trust]\nlapsed = "stop"\n';

type Note = (text: string) => void;

/** Policies, freezes and the other ways to revoke, then a region with a machine of the last release. */
export async function otherRestrictions(note: Note): Promise<readonly Claim[]> {
  const current = await withScope(async (scope) => {
    const stage = await stageRegion(scope, { hosts: 2 });
    await stage.deploy(ALMANAC);
    return [...(await revocations(stage, note)), ...(await policyAndFreeze(stage, note))];
  });
  const lack = lacksRelease('56900372');
  if (lack) note(`two versions were not tried: ${lack}`);
  const mixed = lack
    ? []
    : await withScope(async (scope) => twoVersions(await stageRegion(scope, { hosts: 2, released: 1 }), note));
  return [...current, ...mixed];
}

const serves = (host: Host): Promise<boolean> =>
  stored(host, ALMANAC).then(
    () => true,
    () => false,
  );

const isWarm = (stage: RegionStage) =>
  stage.until('almanac has a warm copy', (view) => {
    const almanac = serviceIn(view, 'almanac');
    return isSafe(almanac) && almanac?.copies[0]?.state === 'warm';
  });

async function say(host: Host, line: string, note: Note): Promise<string> {
  const { out, err } = await host.run(['sh', '-c', line]);
  note(`${host.name}$ ${line}\n${out}${err}`);
  return out + err;
}

async function revocations(stage: RegionStage, note: Note): Promise<readonly Claim[]> {
  const [home, other] = [stage.host('web1'), stage.host('web2')];
  await isWarm(stage);
  const first = await servingBuild(other);
  await commitFix(home);
  await home.sh('idunn up almanac');
  const second = await servingBuild(other);
  const refusal = await say(other, `idunn release revoke ${second} --reason CVE`, note);
  const replaced = await revoke(other, second, '--replace');
  const isReplaced =
    replaced.state === 'revoked' && unconfirmed(replaced) === '' && (await servingBuild(other)) === first;

  await stage.minio.stop();
  const stopped = await revoke(other, first, '--stop');
  const isStopped = !(await serves(home));
  await stage.minio.start();
  await stage.until('the claim says that almanac is down', (view) => serviceIn(view, 'almanac')?.wanted === 'down');
  await say(other, 'idunn release list', note);
  await other.sh(`idunn release admit ${second} --reason harmless`);
  await home.sh('idunn up almanac');
  return [
    claim(
      'a build that serves on another machine is not revoked without a choice',
      refusal.includes('--replace first'),
    ),
    claim('--replace rolls back on the machine that serves', isReplaced),
    claim(
      'without the bucket the build stops, and the answer names the bucket',
      isStopped && unconfirmed(stopped) === 'bucket',
    ),
    claim('an admit on one machine lets another deploy', await serves(home)),
  ];
}

async function policyAndFreeze(stage: RegionStage, note: Note): Promise<readonly Claim[]> {
  const [web1, web2] = [stage.host('web1'), stage.host('web2')];
  const policyOn = (host: Host) => (existsSync(host.path(POLICY)) ? readFileSync(host.path(POLICY), 'utf8') : null);
  for (const host of stage.hosts)
    await host.sh(`mkdir -p /etc/idunn/policies; cat > ${POLICY}`, { input: `${TRUSTING}# ${host.name}\n` });
  await web1.sh(`sed -i '1a policy = "web"' /etc/idunn/bindings/almanac.toml`);
  await commitFix(web1);
  await web1.sh('idunn up almanac');
  await stage.until('web2 reports its policy', ({ troubles }) =>
    troubles.some(({ code }) => code === 'policy-conflict'),
  );
  await say(web2, 'idunn freeze engage --fleet --reason sale', note);
  const frozen = await web1.sh('idunn freeze status --fleet');
  const stays = await say(web1, 'idunn move almanac web2 --timeout 20', note);
  await web2.sh(`rm ${POLICY}`);
  await stage.until('the policy is on web2', () => policyOn(web2) === policyOn(web1));
  await say(web1, 'idunn move almanac web2', note);
  await stage.until(
    'almanac is on web2',
    (view) => serviceIn(view, 'almanac')?.home === 'web2' && isSafe(serviceIn(view, 'almanac')),
  );
  const hasMoved = await serves(web2);
  await web1.sh('idunn freeze clear --fleet');
  const cleared = await web2.sh('idunn freeze status --fleet');
  await writeFile(web1.path(POLICY), `${TRUSTING}sources = ["/nowhere"]\n`);
  await stage.until('the policy takes almanac down', (view) => serviceIn(view, 'almanac')?.state === 'down');
  return [
    claim(
      'a freeze is engaged and cleared everywhere when the command returns',
      frozen.includes('engaged:') && cleared.includes('clear:'),
    ),
    claim('a machine with another policy does not take the service', stays.includes('differs')),
    claim('a frozen service moves', hasMoved),
    claim('a policy that is edited on one machine stops the build on another', !(await serves(web2))),
  ];
}

async function twoVersions(stage: RegionStage, note: Note): Promise<readonly Claim[]> {
  const [old, current] = [stage.host('web1'), stage.host('web2')];
  await stage.deploy(ALMANAC);
  await isWarm(stage);
  const first = await servingBuild(old);
  await commitFix(old);
  await old.sh('idunn up almanac');
  const second = await servingBuild(old);
  await revoke(old, second, '--replace');
  await old.sh('idunn freeze engage almanac --reason before');
  const answer = await say(current, `idunn release revoke ${first} --stop --reason CVE`, note);
  const wasServing = await serves(old);
  makePackage(old.path('/srv/new'));
  await old.sh('/srv/new/bin/idunn upgrade');
  await stage.until('the upgraded machine obeys', (view) => serviceIn(view, 'almanac')?.state === 'down');
  const earlier = JSON.parse(await current.sh(`idunn release show ${second} --json`)) as LifeAnswer;
  const freeze = await current.sh('idunn freeze status almanac');
  return [
    claim(
      'the answer names a machine of the last release, which serves on',
      wasServing && answer.includes('web1 runs an older Idunn'),
    ),
    claim('after its upgrade the revocation holds there', !(await serves(old))),
    claim(
      'its earlier revocation and freeze hold on the other machine',
      earlier.state === 'revoked' && unconfirmed(earlier) === '' && freeze.includes('before'),
    ),
  ];
}
