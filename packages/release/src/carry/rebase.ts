import type { AnyPlan } from '@idunn/config';

/**
 * Rewrites paths inside one fleet's directory to the same place inside another's. `text` is TOML or JSON, which escape
 * strings the same way.
 */
export function rebasedText(text: string, from: string, to: string): string {
  if (from === to) return text;
  const quoted = (path: string): string => JSON.stringify(path).slice(1, -1);
  // Do not match the end of another path, or the host of a URL.
  const inside = new RegExp(`(?<![\\w.-]|:/)${quoted(from).replaceAll(/[^\w/]/g, '\\$&')}(?=/)`, 'g');
  return text.replaceAll(inside, () => quoted(to));
}

export const rebased = <T>(value: T, from: string, to: string): T =>
  JSON.parse(rebasedText(JSON.stringify(value), from, to));

/** Rebases a plan's paths. The source and the steps record how the build was made, so they stay unchanged. */
export function rebasedPlan(plan: AnyPlan, from: string, to: string): AnyPlan {
  const { source, steps, artifacts, inputs, ...places } = plan;
  return { ...rebased(places, from, to), source, steps, artifacts, inputs };
}
