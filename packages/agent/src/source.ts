import { FALLBACK_RECIPE, hostKeyOf, type SourceFacts } from '@idunn/config';
import type { GitSource } from '@idunn/drivers';
import { openSource } from '@idunn/host';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { SourcePort } from '@idunn/release';
import type { SecretSources } from '@idunn/system';
import type { AgentHome } from './home.ts';

const ACCESS_CODES = /^source-(?:access-denied|credential-invalid|host-key-)/;

/** With `push`, the driver takes a commit that the daemon has uploaded, and does not ask the origin for it. */
const orUploaded = (facts: SourceFacts): SourceFacts & { readonly push: true } => ({ ...facts, push: true });

/**
 * Fetches exactly the frozen commit with this machine's own credentials, and stages it only if its recipe matches the
 * plan.
 */
export async function frozenSource(
  home: AgentHome,
  machine: string,
  secrets: SecretSources,
): Promise<SourcePort & Pick<GitSource, 'push' | 'pushed' | 'forgetPushed'>> {
  const { config, directories, system, clock } = home;
  const git = await openSource(system, {
    directories,
    secrets,
    clock,
    access(_target, origin) {
      const entry = config.read().granted.origins[origin];
      if (entry === undefined) return null;
      const { credential_file: file, token_user: tokenUser = 'x-access-token', host_keys: keys = [] } = entry;
      return {
        credential: file === undefined ? null : { name: file, file },
        tokenUser,
        hostKeys: keys.flatMap((line) => hostKeyOf(line) ?? []),
        caFile: entry.ca_file ?? null,
      };
    },
  });

  /** Rewords a refusal of the git driver, so that it names agent.toml and this machine instead of the binding. */
  function rewordForAgent<T>(outcome: Outcome<T>, origin: string): Outcome<T> {
    if (outcome.ok) return outcome;
    const { code, reason, remedy } = outcome.refusal;
    const table = `[origins.${JSON.stringify(origin)}] of ${config.file} on ${machine}`;
    const accessRemedy = code.includes('host-key')
      ? remedy.replace('beside this origin in the binding', `in ${table}`)
      : `Name a file with a token or a deploy key that may read it, as credential_file in ${table}.`;
    return refused({
      ...outcome.refusal,
      reason: `On ${machine}: ${reason.replace(/^The binding( of \S+)?/, 'agent.toml')}`,
      remedy: ACCESS_CODES.test(code) ? accessRemedy : remedy,
    });
  }

  return {
    push: (...request) => git.push(...request),
    pushed: (...request) => git.pushed(...request),
    forgetPushed: (...request) => git.forgetPushed(...request),
    resolve: (request, signal) => git.resolve(request, signal),
    addHistory: async (target, facts, ...rest) =>
      (await git.addHistory?.(target, orUploaded(facts), ...rest)) ?? ok(null),
    async stage(target, facts, stage, signal, listener) {
      const { origin, commit, recipePath, gitlinks: submodules } = facts;
      const usesFallbackRecipe = recipePath === FALLBACK_RECIPE;
      const frozen = {
        ...orUploaded(facts),
        target,
        selection: 'pinned-object',
        submodules,
        collidingNames: 'keep',
      } as const;
      const resolved = await git.resolve(usesFallbackRecipe ? { ...frozen, fallbackRecipe: '' } : frozen, signal);
      if (!resolved.ok) return rewordForAgent(resolved, origin);
      if (!usesFallbackRecipe && resolved.value.facts.recipeDigest !== facts.recipeDigest) {
        return refused(
          refusal('stage-mismatch', `On ${machine}, ${recipePath} of ${commit} is not the plan's recipe.`),
        );
      }
      return rewordForAgent(await git.stage(target, orUploaded(facts), stage, signal, listener), origin);
    },
  };
}
