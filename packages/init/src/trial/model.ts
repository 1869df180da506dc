import type { ObservedRun, TrialObservation } from '@idunn/schemas';
import type { Facts } from '../facts.ts';
import type { ProposedArgument } from '../model.ts';

/** One change of the files. A section is named as `sectionsOf` names it. */
export type TrialEdit =
  /** The value may hold placeholders in braces. */
  | { readonly kind: 'variable'; readonly name: string; readonly value: string }
  /** Idunn generates the value, or the operator gives it. */
  | { readonly kind: 'generated' | 'asked'; readonly name: string }
  /** `key` changes the recipe, and `grant` the binding. A value of `null` removes the key. */
  | { readonly kind: 'key'; readonly section: string; readonly key: string; readonly value: unknown }
  | { readonly kind: 'grant'; readonly section: string; readonly key: string; readonly value: unknown }
  | { readonly kind: 'item'; readonly section: string; readonly key: string; readonly value: ProposedArgument }
  | { readonly kind: 'table'; readonly section: string; readonly values: Readonly<Record<string, unknown>> };

export interface TrialAttempt {
  /** What the edits do, in words. */
  readonly change: string;
  readonly edits: readonly TrialEdit[];
}

export interface TrialFinding {
  /** The same finding has the same id in every start. An attempt has helped if the id is gone. */
  readonly id: string;
  /**
   * `seen`: it works. `hint`: it works, and an attempt may make it better. `question`: only the operator can judge it.
   * `fault`: the app would fail, lose data or be unsafe.
   */
  readonly kind: 'seen' | 'hint' | 'question' | 'fault';
  readonly what: string;
  /** What to do if no attempt helps. */
  readonly remedy?: string;
  /** The app's own words. */
  readonly output?: string;
  /** Corrections to try, the likeliest first. */
  readonly attempts?: readonly TrialAttempt[];
  /**
   * If no attempt helps, this adapts the binding to the app's behaviour without another start. Its drawback, `cost`, is
   * shown as a question.
   */
  readonly lastResort?: TrialAttempt & { readonly cost: Pick<TrialFinding, 'what' | 'remedy'> };
}

interface TriedProgram {
  readonly path?: string;
  readonly interpreter?: string;
  readonly module?: string;
  readonly args?: readonly ProposedArgument[];
}

export interface TriedStore {
  readonly id: string;
  readonly kind: string;
  readonly path?: string;
  readonly mount?: string;
}

/** The fields of a recipe that findings use. The daemon has already validated the recipe by then. */
export interface TriedRecipe {
  readonly target: string;
  readonly step?: readonly { readonly id: string; readonly argv: readonly string[] }[];
  readonly service?: TriedProgram & {
    readonly image?: unknown;
    readonly cwd?: string;
    readonly port?: number;
    readonly scratch?: readonly string[];
    readonly required_environment?: readonly string[];
  };
  readonly health?: { readonly kind: string; readonly path?: string; readonly status?: readonly number[] };
  readonly state?: { readonly store: readonly TriedStore[] };
  readonly migration?: readonly unknown[];
  readonly release_command?: TriedProgram;
}

/** One start, and what it was started from. */
export interface TrialStart {
  readonly seen: TrialObservation;
  readonly recipe: TriedRecipe;
  readonly facts: Pick<Facts, 'tracked' | 'texts'>;
}

export const hasFailed = ({ kind, end, exitCode }: ObservedRun): boolean =>
  kind === 'service' || kind === 'process' ? end !== 'running' : end !== 'exited' || exitCode !== 0;

export const hasAnswered = ({ pages, listening }: TrialObservation): boolean =>
  pages.length === 0 ? listening.length > 0 : pages.some(({ status }) => status !== null);

export const storesOfRecipe = ({ state }: TriedRecipe): readonly TriedStore[] => state?.store ?? [];

export const setting = (name: string, value: string, ...more: readonly TrialEdit[]): TrialAttempt => ({
  change: `${name} = ${value}`,
  edits: [...more, { kind: 'variable', name, value }],
});
