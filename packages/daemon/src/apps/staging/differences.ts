import { type AnyPlan, tagUpdatedSince } from '@idunn/config';

export interface PromotionSide {
  /**
   * The variables of the binding's build steps, with a digest in place of each secret. A secret that comes from a
   * command is `null`, which matches any value.
   */
  readonly variables: Readonly<Record<string, string | null>>;
  readonly plan: Pick<AnyPlan, 'target' | 'launch' | 'tools' | 'runners'>;
}

/** These variables say where a machine has its programs and how it downloads, and do not end up in a build. */
const OF_MACHINE = /^(?:PATH|npm_config_nodedir)$|_PROXY$/i;

/** Why staging's build is not the one that production would make; `null` if nothing speaks against it. Pure. */
export function whyOtherBuild(
  staging: PromotionSide,
  production: PromotionSide,
): { readonly reason: string; readonly remedy: string } | null {
  const [from, to] = [staging.plan.target, production.plan.target];
  const [own, theirs] = [new Map(Object.entries(staging.variables)), new Map(Object.entries(production.variables))];
  // Prefer the values in staging's plan, because the binding may have changed since the build.
  for (const [name, value] of Object.values(staging.plan.runners).flatMap((one) => Object.entries(one.environment)))
    if (own.has(name)) own.set(name, value);
  const names = [...new Set([...own.keys(), ...theirs.keys()])].filter(
    (name) =>
      !OF_MACHINE.test(name) &&
      own.get(name) !== null &&
      theirs.get(name) !== null &&
      own.get(name) !== theirs.get(name),
  );
  if (names.length > 0) {
    const reason = `${from} builds with other values than ${to}: ${names.join(', ')}.`;
    return { reason, remedy: `Give both the same values and secrets for [runner], and run idunn up ${from}.` };
  }
  const tool = staging.plan.tools?.find(({ name, asked, version }) =>
    production.plan.tools?.some((one) => one.name === name && one.asked === asked && one.version !== version),
  );
  if (tool !== undefined) {
    const reason = `${from} was built with ${tool.name} ${tool.version}, and ${to} has another version.`;
    return { reason, remedy: 'Run idunn up with --update-tools for both.' };
  }
  const updated = tagUpdatedSince(staging.plan, production.plan);
  if (updated === undefined) return null;
  return {
    reason: `${to} has taken another ${updated} since ${from} was deployed.`,
    remedy: `Run idunn up ${from}.`,
  };
}
