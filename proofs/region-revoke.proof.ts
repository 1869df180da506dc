import { cp } from 'node:fs/promises';
import { type Host, NO_REGION } from '../tests/e2e/lib/region.ts';
import { claim, type Proof } from './lib/proof.ts';
import { commitFix, revoke, servingBuild, unconfirmed } from './lib/region/builds.ts';
import { otherRestrictions } from './lib/region/restrictions.ts';
import { ALMANAC, declareEnded, isSafe, serviceIn, stageRegion } from './lib/region/stage.ts';
import { stored, Writers } from './lib/region/writers.ts';
import { withScope } from './lib/stage.ts';

export const proof: Proof = {
  name: 'region-revoke',
  promise: 'A build that is revoked on one machine does not come back on another, even on one that was cut off.',
  skip: NO_REGION,
  async run({ quick, note }) {
    const failover = await withScope(async (scope) => {
      const stage = await stageRegion(scope, { hosts: 3 });
      const [home, taker, revoker] = [stage.host('web1'), stage.host('web2'), stage.host('web3')];
      await stage.deploy(ALMANAC, 2);
      const writers = new Writers(ALMANAC, [taker], 50);
      scope.after(() => writers.stop());
      await writers.more(20);
      await stage.until('both other machines are ready to start the build', (view) => {
        const almanac = serviceIn(view, 'almanac');
        return isSafe(almanac) && almanac?.copies.filter(({ state }) => state === 'warm').length === 2;
      });
      const build = await servingBuild(revoker);
      await commitFix(home);
      await cp(home.path('/opt/src/almanac'), taker.path('/opt/src/almanac'), { recursive: true });

      // The home never hears of the revocation, so the claim still asks for the build. Only the bucket tells the taker.
      await Promise.all([home.powerOff(), taker.plug(false)]);
      const [answer] = await Promise.all([
        revoke(revoker, build, '--stop'),
        revoker.sh('idunn freeze engage almanac --reason sale'),
      ]);
      const revokedMs = Date.now();
      note(`revoked, and not confirmed by ${unconfirmed(answer)}`);
      await untilSent(revoker);
      await revoker.powerOff();
      await taker.plug(true);
      await stage.until('the taker sees that the home is silent', ({ machines }) => machines[0]?.state === 'silent');
      await declareEnded(stage, home);
      await stage.until('the machine that was cut off has taken over', (view) => {
        const almanac = serviceIn(view, 'almanac');
        return almanac?.home === taker.name && almanac.settled;
      });
      const failedBefore = writers.failures.length;
      const served = (): number => writers.written.filter(({ sentMs }) => sentMs > revokedMs).length;
      await stage.until(
        'clients have tried the new home',
        () => writers.failures.length - failedBefore + served() >= 10,
      );
      await writers.stop();
      const { troubles } = await stage.until('the new home answers', () => true);
      const freeze = await taker.sh('idunn freeze status almanac');

      await taker.client().setStop({ kind: 'freeze', target: 'almanac', state: 'clear' });
      await taker.sh('idunn up almanac');
      const kept = (await stored(taker, ALMANAC)).length;
      const refused = writers.failures.length - failedBefore;
      return {
        figures: { servedBefore: writers.written.length - served(), served: served(), refused, kept },
        claims: [
          claim('the answer named the two machines that it could not ask', unconfirmed(answer).startsWith('web1 web2')),
          claim('after the failover the revoked build served no request', served() === 0 && refused >= 10),
          claim(
            'the new home says why the service is down',
            troubles.some(({ detail }) => detail.includes('revoked build')),
          ),
          claim('the freeze reached the new home, and did not stop the failover', freeze.includes('engaged')),
          claim('a fixed build started there on the data', kept > 0),
        ],
      };
    });
    return quick ? failover : { ...failover, claims: [...failover.claims, ...(await otherRestrictions(note))] };
  },
};

/** On a busy machine, a command may stop waiting before the bucket has its change. */
async function untilSent(host: Host): Promise<void> {
  for (let attempt = 0; attempt < 20; attempt++) {
    const answer = await host.client().askRegion({ action: 'confirm-freeze', service: null, onlyHere: true });
    if (answer.ok && answer.value.unconfirmed.length === 0) return;
  }
  throw new Error(`${host.name} does not reach the bucket`);
}
