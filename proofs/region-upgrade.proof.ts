import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { RegionMoves, Version } from '@idunn/client';
import { REGION_FORMAT } from '@idunn/region';
import { regionUpgrade } from '@idunn/schemas';
import { makePackage, packed } from '../tests/e2e/lib/packages.ts';
import { type Host, NO_REGION } from '../tests/e2e/lib/region.ts';
import { lacksRelease } from '../tests/e2e/lib/released.ts';
import { NO_SSHD } from '../tests/e2e/lib/sshd.ts';
import { claim, type Proof, round } from './lib/proof.ts';
import { audit } from './lib/region/audit.ts';
import { allowSsh, WITH_SSH } from './lib/region/ssh.ts';
import { ALMANAC, GHOSTLIGHT, isSafe, stageRegion } from './lib/region/stage.ts';
import { stored, Writers } from './lib/region/writers.ts';
import { withScope } from './lib/stage.ts';

const PACKAGE = '/srv/new';
const UPGRADE = `${PACKAGE}/bin/idunn region upgrade`;

export const proof: Proof = {
  name: 'region-upgrade',
  promise: 'A region of 56900372 is upgraded under load, across an interruption, and fails or loses no write.',
  skip: NO_REGION || NO_SSHD || lacksRelease('56900372'),
  run: ({ quick, note }) =>
    withScope(async (scope) => {
      const [count, examples] = quick ? [2, [ALMANAC]] : [3, [ALMANAC, GHOSTLIGHT]];
      const stage = await stageRegion(scope, { hosts: count, released: count });
      const first = stage.host('web1');
      makePackage(first.path(PACKAGE));
      packed(first.path(PACKAGE));
      await allowSsh(first, stage.hosts);
      for (const example of examples) await stage.deploy(example);
      const before = await stage.until(
        'every service is copied and routed',
        ({ services }) =>
          services.filter((one) => isSafe(one) && one.copies[0]?.state === 'warm').length === examples.length,
      );
      const versions = () => Promise.all(stage.hosts.map(versionOf));
      const old = await versions();
      const loads = examples.map((example) => new Writers(example, stage.hosts, quick ? 150 : 20));
      for (const load of loads) scope.after(() => load.stop());
      const flowing = () => Promise.all(loads.map((load) => load.more(20)));
      const writes = (): number => loads.reduce((sum, { written }) => sum + written.length, 0);
      await flowing();

      const [beganMs, writesBefore] = [performance.now(), writes()];
      await interrupted(first, stage.host('web2'), note);
      const wasHalfDone = (await versionOf(first)).build === old[0]?.build;
      // The first run has installed the command everywhere, so the quick form saves the second installation.
      const again = await first.sh(`${UPGRADE} ${quick ? '' : `${PACKAGE}.tgz`} --json`, { environment: WITH_SSH });
      const { members, floor } = regionUpgrade.parse(JSON.parse(again));
      const [upgradeMs, writesDuring] = [round(performance.now() - beganMs), writes() - writesBefore];
      const now = await versions();
      const after = await stage.until('a member answers', () => true);

      // The move starts from the copy that both versions have written to.
      const { moves } = JSON.parse(await first.sh('idunn drain web1 --json --timeout 120')) as RegionMoves;
      await flowing();
      await Promise.all(loads.map((load) => load.stop()));
      const audits = await Promise.all(
        loads.map(async (one) => audit(one.written, await stored(first, one.example), [])),
      );
      const failures = loads.flatMap((load) => load.failures);
      for (const failure of failures.slice(0, 5)) note(failure);
      const lost = audits.flatMap((one) => one.lost).length;
      const isReplaced = ({ build, helpers }: Version, at: number): boolean =>
        build === members[0]?.upgrade?.to.build &&
        build !== old[at]?.build &&
        helpers.routerPid !== old[at]?.helpers.routerPid;
      return {
        figures: { members: count, upgradeMs, writes: writes(), writesDuring, failed: failures.length, lost },
        claims: [
          claim('the first run was killed before it reached the last member', wasHalfDone),
          claim('every member has a new daemon and a new router', now.every(isReplaced)),
          claim('the floor rose', before.floor === undefined && floor === REGION_FORMAT),
          claim(
            'the upgrade moved no service',
            after.services.every(({ stamp }) => stamp === 1),
          ),
          claim('enough was written during the upgrade to show it', writesDuring >= 100),
          claim(
            'every service then moved',
            moves.filter(({ outcome }) => outcome === 'moved').length === examples.length,
          ),
          claim('no request failed', failures.length === 0),
          claim('no write was lost', lost === 0),
          claim(
            'no write was doubled or taken by an old home',
            audits.every((one) => one.doubled + one.stale === 0),
          ),
        ],
      };
    }),
};

async function versionOf(host: Host): Promise<Version> {
  const version = await host.client().version();
  if (!version.ok) throw new Error(`${host.name}: ${version.refusal.reason}`);
  return version.value;
}

/** Kills the command and its ssh processes at the worst moment: while `member` has no daemon. */
async function interrupted(host: Host, member: Host, note: (text: string) => void): Promise<void> {
  const script = `echo $$ > /run/upgrade.pid; exec ${UPGRADE} ${PACKAGE}.tgz 2>&1`;
  const [program, ...words] = host.words(['setsid', '--wait', 'sh', '-c', script], { environment: WITH_SSH });
  const { pid } = await versionOf(member);
  for await (const line of createInterface(spawn(program, words).stdout)) {
    note(line);
    if (!line.startsWith(`${member.name}  upgrading`)) continue;
    await member.sh(`timeout 180 tail --pid ${pid} -s 0.1 -f /dev/null`);
    await host.sh('kill -KILL -- -$(cat /run/upgrade.pid)');
    return note('killed');
  }
  throw new Error(`the command ended before it upgraded ${member.name}`);
}
