import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type Digest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { AnyPlan } from '../model/site.ts';
import { HELD, heldPackage, packagesDirectory, placeOf } from '../package/held.ts';
import type { NamedPolicy } from '../policy/policy.ts';
import type { TrustFacts } from './facts.ts';
import { judgeOwnBuild, judgePackage } from './judge.ts';

/** Packages whose last pass is remembered; a deployment asks about the same one at each of its steps. */
const REMEMBERED_LIMIT = 64;

/** Judges the builds of this machine, from the documents in the fleet's release directory. It asks no registry. */
export function createTrustJudge(releases: string) {
  const passed = new Map<string, TrustFacts>();

  async function ofPackage(policy: NamedPolicy | null, plan: AnyPlan, digest: Digest): Promise<Outcome<TrustFacts>> {
    const remedy = `Pull it again: idunn release pull ${plan.package?.repository}@${digest}`;
    const held = await heldPackage(releases, digest).catch((error: unknown) => unjudged(String(error), remedy));
    if (!held.ok) return unjudged(held.refusal.reason, remedy);
    if (held.value === null) return unjudged(`The documents of ${digest} are not on this machine.`, remedy);
    const judged = await judgePackage(policy, held.value, plan.tenant);
    if (judged.ok || judged.refusal.code !== 'trusted-root-unreadable') return judged;
    return unjudged(judged.refusal.reason, judged.refusal.remedy);
  }

  return {
    async judge(policy: NamedPolicy | null, plan: AnyPlan, anew: boolean): Promise<Outcome<TrustFacts>> {
      if (plan.package === undefined) return policy === null ? ok({}) : judgeOwnBuild(policy, plan);
      const { digest } = plan.package;
      const files = [
        join(placeOf(packagesDirectory(releases), digest), HELD),
        policy?.trust?.trusted_root ?? [],
      ].flat();
      const inputs = [digest, policy?.digest, plan.tenant, ...(await Promise.all(files.map(versionOf)))].join(' ');
      const known = anew ? undefined : passed.get(inputs);
      if (known !== undefined) return ok(known);
      const judged = await ofPackage(policy, plan, digest);
      if (!judged.ok || passed.size >= REMEMBERED_LIMIT) passed.clear();
      if (judged.ok) passed.set(inputs, judged.value);
      return judged;
    },
  };
}

const unjudged = (reason: string, remedy: string): Outcome<never> =>
  refused(refusal('trust-unjudged', reason, { remedy }));

const versionOf = (file: string): Promise<string> =>
  stat(file, { bigint: true }).then(({ ino, size, ctimeNs }) => `${ino}:${size}:${ctimeNs}`, String);
