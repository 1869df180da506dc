// The policy that `idunn rollout enable` writes for one service, and its line in the binding.
import type { Binding } from '../binding/schema.ts';
import { quoted, withoutTopLevel, withTopLevel } from '../toml/index.ts';

export const canaryPolicyOf = (target: string): string => `${target}-canary`;

/** The binding's text with that line, or without. A binding that names another policy stays as it is. */
export function withCanaries(text: string, binding: Binding, isOn: boolean): string {
  const name = canaryPolicyOf(binding.target);
  if (isOn) return binding.policy === undefined ? withTopLevel(text, 'policy', quoted(name)) : text;
  return binding.policy === name ? withoutTopLevel(text, 'policy') : text;
}
