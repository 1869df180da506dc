import { randomInt } from 'node:crypto';
import { NO_REGION } from '../tests/e2e/lib/region.ts';
import { claim, type Proof, spread } from './lib/proof.ts';
import { audit, describe, SaidLosses } from './lib/region/audit.ts';
import { ALMANAC, declareEnded, GHOSTLIGHT, isSafe, serviceIn, stageRegion } from './lib/region/stage.ts';
import { stored, Writers, type Written } from './lib/region/writers.ts';
import { withScope } from './lib/stage.ts';

export const proof: Proof = {
  name: 'region-kill',
  promise: 'When a machine dies its services come back elsewhere, and lose at most a second of writes, which is said.',
  skip: NO_REGION,
  run: ({ quick, note }) =>
    withScope(async (scope) => {
      const examples = quick ? [ALMANAC] : [GHOSTLIGHT, ALMANAC];
      const stage = await stageRegion(scope, { hosts: quick ? 2 : 3, powerSwitch: quick });
      for (const example of examples) await stage.deploy(example);
      const said = new SaidLosses();
      const whole = async () =>
        said.hear(
          await stage.until(
            'every machine beats, and every service is copied',
            (view) =>
              view.machines.every(({ state }) => state === 'alive') &&
              examples.every(({ name }) => isSafe(serviceIn(view, name))),
          ),
        );
      await whole();
      const writers = examples.map((example) => new Writers(example, stage.hosts, 25));
      for (const each of writers) scope.after(() => each.stop());
      const kills: { machine: string; offMs: number; backMs: number }[] = [];
      const count = quick ? 1 : 50;
      while (kills.length < count) {
        const view = await whole();
        const victim = stage.host(serviceIn(view, examples[kills.length % examples.length]?.name ?? '')?.home ?? '');
        // At any moment between two uploads.
        await Promise.all(writers.map((each) => each.more(randomInt(100, 300))));
        await victim.powerOff();
        const offMs = Date.now();
        // Fifty waits for the end driver would take long; the full `region-chaos` has many of them.
        if (quick) await stage.until('the end driver turns the machine off', () => stage.switched.length > 0);
        else await declareEnded(stage, victim);
        const provenMs = Date.now();
        await Promise.all(writers.map((each) => each.more(1)));
        kills.push({ machine: victim.name, offMs, backMs: Date.now() - provenMs });
        note(`kill ${kills.length}: ${victim.name}, back ${kills.at(-1)?.backMs} ms after the proof`);
        await victim.reboot();
      }
      await whole();
      await Promise.all(writers.map((each) => each.stop()));
      const audits = [];
      for (const { example, written } of writers)
        audits.push(audit(written, await stored(stage.host('web1'), example), said.of(example.name)));
      const [lost, unsaid] = [audits.flatMap((one) => one.lost), audits.flatMap((one) => one.unsaid)];
      const lostMs = spread(
        kills.map((_, index) => spanLost(lost, kills[index - 1]?.offMs ?? 0, kills[index]?.offMs ?? 0)),
      );
      const spans = examples.flatMap(({ name }) => said.of(name));
      const isOnlyVictimOff = [...new Set(stage.switched)].join() === kills[0]?.machine;
      const wrong = audits.reduce((sum, { doubled, stale }) => sum + doubled + stale, 0);
      return {
        figures: {
          kills: kills.length,
          failovers: spans.length,
          writes: writers.reduce((sum, { written }) => sum + written.length, 0),
          lost: lost.length,
          lostMs,
          saidMs: spread(spans.map(({ fromMs, untilMs }) => untilMs - fromMs)),
          unsaid: describe(unsaid),
          backAfterProofMs: spread(kills.map(({ backMs }) => backMs)),
        },
        claims: [
          claim('each kill was followed by a failover that said its loss', spans.length >= count),
          claim('no write was lost outside a span that was said', unsaid.length === 0),
          claim('no write was doubled, or taken by an old home', wrong === 0),
          ...(quick
            ? [claim('without a person, the end driver turned off the dead machine and no other', isOnlyVictimOff)]
            : [claim('kills did lose writes, and each at most 1 s of them', lost.length > 0 && lostMs.max <= 1_000)]),
        ],
      };
    }),
};

/** From the first to the last write that one kill lost. An answer may still be read a moment after the kill. */
function spanLost(lost: readonly Written[], previousOffMs: number, offMs: number): number {
  const times = lost.filter(({ sentMs }) => sentMs > previousOffMs && sentMs <= offMs).map(({ ackedMs }) => ackedMs);
  return times.length === 0 ? 0 : Math.max(...times) - Math.min(...times);
}
