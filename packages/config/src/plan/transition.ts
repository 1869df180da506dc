// Checks a recipe's migrations and release command against the binding, and compiles them into the plan's `transition`.

import { SERVERS } from '@idunn/kernel';
import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import { runtimeHas } from '../combinations/runtimes.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { PlannedMigration } from '../model/migration.ts';
import type { Plan } from '../model/plan.ts';
import type { RecipeDocument } from '../recipe/parse.ts';
import { migrationProgram, migrationsAsked, programsAsked, type Recipe } from '../recipe/schema.ts';
import { serverStoreOf } from '../traits.ts';
import type { HostFacts } from './host-facts.ts';
import { compileProgram, launchValue } from './launch.ts';
import { sharesWriters } from './shared-writers.ts';

const BACKUP_ONLY = { reversible: true, timeout_ms: 600_000 } as const;

/**
 * Checks that the binding permits what runs with every release. The engine checks the permissions for a migration
 * between two schemas later, because only the state shows whether that migration is needed.
 */
export function checkTransition(asked: RecipeDocument, bound: BindingDocument, host: HostFacts): ConfigFault[] {
  const { binding, document } = bound;
  const { state, workload } = binding;
  if (state === undefined) return [];
  const faults = checkCommandGranted(asked, bound, host);
  const index = asked.recipe.migration.findIndex(({ from }) => from === undefined);
  const refuse = (field: string, message: string): void =>
    void faults.push(
      faultAt(asked.document, ['migration', index], 'not-admitted', message, document.place(['state', field])),
    );
  if (index !== -1 && state.transition !== 'migrate') {
    refuse('transition', 'a migration for every release needs transition = "migrate" in [state] of the binding');
  }
  if (asked.recipe.migration[index]?.reversible === false && state.irreversible_cut !== 'permit') {
    refuse('irreversible_cut', 'an irreversible migration needs irreversible_cut = "permit" in [state] of the binding');
  }

  const program = programsAsked(asked.recipe).find(({ at }) => at[0] === 'migration' || at[0] === 'release_command');
  const isRoot = host.uid === 0 && workload.user === undefined && !runtimeHas(workload, 'confines-tasks');
  if (program !== undefined && state.transition === 'migrate' && isRoot) {
    const what = program.at[0] === 'migration' ? 'a migration' : 'a release command';
    const message = `${what} never runs as root: name a user in [workload] of the binding`;
    faults.push(faultAt(asked.document, program.at, 'not-admitted', message, document.place(['workload'])));
  }
  return faults;
}

function checkCommandGranted(asked: RecipeDocument, bound: BindingDocument, { unconfined }: HostFacts): ConfigFault[] {
  if (asked.recipe.release_command === undefined) return [];
  const faults: ConfigFault[] = [];
  if (bound.binding.state?.transition !== 'migrate') {
    const message = '[release_command] needs transition = "migrate" in [state] of the binding';
    const related = bound.document.place(['state', 'transition']);
    faults.push(faultAt(asked.document, ['release_command'], 'not-admitted', message, related));
  }
  if (unconfined && !runtimeHas(bound.binding.workload, 'confines-tasks')) {
    const { reason, remedy } = unconfined;
    const message = `[release_command] is rehearsed only in a sandbox without a network. ${reason} ${remedy}`;
    faults.push(faultAt(asked.document, ['release_command'], 'rehearsal-exposed', message.replace(/\.$/, '')));
  }
  return faults;
}

/**
 * `transition` is omitted if neither the recipe nor the binding calls for one, so that such a plan keeps its digest.
 */
export function compileTransition(recipe: Recipe, binding: Binding, host: HostFacts): Pick<Plan, 'transition'> {
  const { state, service } = recipe;
  if (state === undefined || service === undefined || binding.state === undefined) return {};
  const { transition: kind, irreversible_cut: cut, backup_on_deploy: backsUp = false } = binding.state;

  const steps: Recipe['migration'] = [...migrationsAsked(recipe)];
  // Any program may change the schema when it starts. Adding a step without a program makes the rehearsal look for
  // that.
  const needsStep = backsUp || serverStoreOf(binding.state) !== undefined || sharesWriters(binding);
  if (needsStep && steps.every(({ from }) => from !== undefined)) steps.push(BACKUP_ONLY);
  if (kind === 'none' && steps.length === 0) return {};

  const migrations = steps.map((step): PlannedMigration => {
    const run = migrationProgram(step, service);
    return {
      from: step.from ?? [state.schema],
      to: step.to ?? state.schema,
      run: run && {
        program: compileProgram(run, recipe, binding, host),
        args: run.args.map((word) => launchValue(word, binding)),
      },
      reversible: step.reversible,
      timeoutMs: step.timeout_ms,
    };
  });

  const everyRelease = steps.findIndex(({ from }) => from === undefined);
  const every = everyRelease === -1 ? {} : { everyRelease };
  const server = serverStoreOf(binding.state);
  // The command cannot be skipped if a backup is wanted, because the backup is taken as a step of its run.
  const maySkip =
    recipe.release_command?.skip_if_unchanged && !backsUp && (!server || SERVERS[server.kind].isComparedExactly);
  const skips = maySkip && ({ skipsIfUnchanged: true } as const);
  const command = recipe.release_command === undefined ? {} : ({ releaseCommand: true, ...skips } as const);
  const undo = binding.state.require_undo === true ? ({ requiresUndo: true } as const) : {};
  return { transition: { kind, migrations, ...every, ...command, ...undo, permitsIrreversible: cut === 'permit' } };
}
