import type { Plan, SealedRelease } from '@idunn/config';
import { type Digest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { onlyService, type Planned, type ReleaseCheck, type ReleasePort } from '@idunn/release';
import { askedFor } from '../world/repository.ts';
import { behaviourOf, digestOf, planFor, sealedFor, shapeAt, type TargetShape } from '../world/sources.ts';
import type { World } from '../world/world.ts';
import { type EngineInstance, silence } from './engine-instance.ts';
import { denied } from './false-replies.ts';

export interface Sources {
  readonly shapeOf: (target: string) => TargetShape;
  /** The state schema of a ref: most share one. */
  readonly schemaOf: (ref: string) => string;
  readonly headOf: (target: string) => string;
}

/** The simulated release port. It turns refs into plans, and plans into sealed releases. A build takes virtual time. */
export function fakeRelease(world: World, instance: EngineInstance, sources: Sources): ReleasePort {
  return {
    plan: ({ target, ref = sources.headOf(target), retained }) =>
      instance.effect(
        'plan',
        (): Outcome<Planned> => {
          if (retained !== undefined) {
            if (world.releases.has(retained.release)) return onlyService(ok({ plan: retained.plan, fetchMs: 0 }));
            return refused(refusal('release-missing', 'The simulated release was deleted.'));
          }
          // A restore that also restores the code passes a commit as `ref`, and that commit already has a plan.
          const existingPlan = world.plans.get(ref);
          if (existingPlan !== undefined) return ok({ plan: existingPlan, fetchMs: 0 });
          const requestedPlan = askedFor(target, ref);
          if (requestedPlan?.ok === false) return requestedPlan;
          const plan =
            requestedPlan?.value ?? planFor(target, ref, shapeAt(sources.shapeOf(target), ref), sources.schemaOf(ref));
          world.plans.set(plan.source.commit, plan);
          world.refs.set(plan.source.commit, ref);
          return ok({ plan, fetchMs: 0 });
        },
        { lies: { denied } },
      ),
    materialize: (plan) =>
      instance.effect(
        'materialize',
        (): Outcome<{ stage: Digest; fetchMs: number }> =>
          ok({ stage: digestOf(`stage ${plan.source.commit}`), fetchMs: 0 }),
        { lies: { denied } },
      ),
    seal: async (plan: Plan) => {
      await world.time.sleep(world.slowBuilds.has(plan.target) ? 3_000 : world.dice.between(1, 40));
      return instance.effect(
        'seal',
        (): Outcome<SealedRelease & { stepsMs: number }> => {
          const ref = world.refs.get(plan.source.commit) ?? '';
          if (behaviourOf(ref) === 'build-fails') {
            return refused(refusal('step-failed', 'The simulated build does not build.'));
          }
          const sealed = sealedFor(plan);
          world.releases.set(sealed.release, sealed);
          return ok({ ...sealed, stepsMs: 1 });
        },
        {
          lies: {
            denied: () => refused(refusal('step-failed', 'The simulated runner says that a step failed.')),
            // Reports a different program from the one that will run. What runs is observed and compared with it (I2).
            garbled: () => ok({ ...sealedFor(plan), executableDigest: digestOf('built elsewhere'), stepsMs: 1 }),
          },
        },
      );
    },
    installed: (release) =>
      instance.read((): Outcome<SealedRelease> => {
        const sealed = [...world.plans.values()].map(sealedFor).find((candidate) => candidate.release === release);
        return sealed === undefined ? refused(refusal('driver-fault', 'There is no such release.')) : ok(sealed);
      }),
    check(release, added) {
      const check = (): Outcome<ReleaseCheck> => {
        const alteration = world.altered.get(release);
        if (alteration === 'changed') return refused(refusal('release-altered', 'A file differs.'));
        if (alteration === 'missing') return refused(refusal('release-missing', 'The simulated release was deleted.'));
        if (alteration === 'added' && added === 'leave') return ok({ setAside: null, left: 'A file was added' });
        if (world.altered.delete(release)) world.setAside.set(release, runningFrom(world, release));
        return ok({ setAside: world.setAside.has(release) ? 'An added file was moved.' : null });
      };
      // Checking an intact release changes nothing, so a crash around it equals a crash between two other effects.
      if (world.altered.has(release)) return instance.effect('check-release', check);
      return instance.alive ? Promise.resolve(check()) : silence();
    },
    async collect(keep, before) {
      const unused = await instance.effect('collect', () => {
        world.collected.push([...keep]);
        return [...world.releases.values()].filter(({ release }) => !keep.includes(release));
      });
      for (const sealed of unused) {
        if ((await before?.(sealed.release, sealed)) ?? true) world.releases.delete(sealed.release);
      }
    },
  };
}

function runningFrom({ processes, releases, refs }: World, release: Digest): readonly string[] {
  const ref = refs.get(releases.get(release)?.revision ?? '');
  if (ref === undefined) throw new Error(`${release} was built from no ref`);
  return [...processes].flatMap(([activation, program]) => (program.alive && program.ref === ref ? activation : []));
}
