import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { AnyPlan, Binding, NamedPolicy } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { HELD, heldPackage, packagesDirectory, placeOf } from '../package/held.ts';
import type { TrustFacts } from './facts.ts';
import { judgeOwnBuild, judgePackage } from './judge.ts';

/** How many verdicts are cached. A deployment requests the same one at each of its steps. */
const REMEMBERED_LIMIT = 4_096;

/**
 * Checks the trust of this machine's builds, using the documents in the fleet's release directory. It contacts no
 * registry. `bindingOf` returns a target's current binding, whose tenant may differ from that of a retained plan.
 */
export function createTrustJudge(releases: string, bindingOf: (target: string) => Pick<Binding, 'tenant'> | undefined) {
  const verdicts = new Map<string, Outcome<TrustFacts>>();

  return {
    async judge(policy: NamedPolicy | null, plan: AnyPlan, skipCache: boolean): Promise<Outcome<TrustFacts>> {
      if (plan.package === undefined) return policy === null ? ok({}) : judgeOwnBuild(policy, plan);
      const { repository, digest } = plan.package;
      const { tenant } = bindingOf(plan.target) ?? plan;
      const files = [join(placeOf(packagesDirectory(releases), digest), HELD), policy?.trust?.trusted_root ?? []];
      const versions = await Promise.all(files.flat().map(fileFingerprint));
      const cacheKey = JSON.stringify([digest, policy?.name, policy?.digest, tenant, versions]);
      const cached = skipCache ? undefined : verdicts.get(cacheKey);
      if (cached !== undefined) return cached;
      verdicts.delete(cacheKey);

      const remedy = `Pull it again: idunn release pull ${repository}@${digest}`;
      const held = await heldPackage(releases, digest).catch((error: unknown) => unjudged(String(error), remedy));
      if (!held.ok) return unjudged(held.refusal.reason, remedy);
      if (held.value === null) return unjudged(`The documents of ${digest} are not on this machine.`, remedy);
      const judged = await judgePackage(policy, held.value, tenant);
      if (!judged.ok && judged.refusal.code === 'trusted-root-unreadable') {
        return unjudged(judged.refusal.reason, judged.refusal.remedy);
      }
      const [oldest = ''] = verdicts.keys();
      if (verdicts.size >= REMEMBERED_LIMIT) verdicts.delete(oldest);
      verdicts.set(cacheKey, judged);
      return judged;
    },
  };
}

const unjudged = (reason: string, remedy: string): Outcome<never> =>
  refused(refusal('trust-unjudged', reason, { remedy }));

const fileFingerprint = (file: string): Promise<string> =>
  stat(file, { bigint: true }).then(({ ino, size, ctimeNs }) => `${ino}:${size}:${ctimeNs}`, String);
