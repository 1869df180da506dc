import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import { faultAt } from '../configuration/document.ts';
import type { ConfigFault } from '../configuration/fault.ts';
import type { PlannedMigration } from '../model/migration.ts';
import type { Plan } from '../model/plan.ts';
import type { RecipeDocument } from '../recipe/parse.ts';
import { migrationProgram, programsAsked, type Recipe } from '../recipe/schema.ts';
import type { HostFacts } from './host-facts.ts';
import { compileProgram, launchValue } from './launch.ts';

const BACKUP_ONLY = { reversible: true, timeout_ms: 600_000 } as const;

/** Whether a migration between two schemas is needed depends on the state, so the authority judges its permits. */
export function checkTransition(
  asked: RecipeDocument,
  { binding, document }: BindingDocument,
  host: HostFacts,
): ConfigFault[] {
  const { state, workload, region } = binding;
  if (state === undefined) return [];
  const faults: ConfigFault[] = [];
  const place = asked.recipe.migration.findIndex(({ from }) => from === undefined);
  const not = (field: string, message: string): void =>
    void faults.push(
      faultAt(asked.document, ['migration', place], 'not-admitted', message, document.place(['state', field])),
    );
  if (place !== -1 && state.transition !== 'migrate') {
    not('transition', 'a migration for every release needs transition = "migrate" in [state] of the binding');
  }
  if (asked.recipe.migration[place]?.reversible === false && state.irreversible_cut !== 'permit') {
    not('irreversible_cut', 'an irreversible migration needs irreversible_cut = "permit" in [state] of the binding');
  }
  const program = programsAsked(asked.recipe).find(({ at }) => at[0] === 'migration');
  if (program !== undefined && state.transition === 'migrate' && host.uid === 0 && workload.user === undefined) {
    const message = 'a migration never runs as root: name a user in [workload] of the binding';
    faults.push(faultAt(asked.document, program.at, 'not-admitted', message, document.place(['workload'])));
  }
  if (state.transition === 'none' && state.backup_on_deploy !== true) return faults;
  if (region === undefined && workload.driver === 'process') return faults;
  const field = state.transition === 'none' ? 'backup_on_deploy' : 'transition';
  const where = region === undefined ? `with the driver "${workload.driver}"` : 'in a region';
  const message = `state.${field} ${where}: not yet supported`;
  return [...faults, faultAt(document, ['state', field], 'feature-not-yet-supported', message)];
}

/** Absent where neither file speaks of it, so that such a plan keeps its digest. */
export function compileTransition(recipe: Recipe, binding: Binding, host: HostFacts): Pick<Plan, 'transition'> {
  const { state, service } = recipe;
  if (state === undefined || service === undefined || binding.state === undefined) return {};
  const { transition: kind, irreversible_cut: cut, backup_on_deploy: backsUp = false } = binding.state;
  const asked = [...recipe.migration];
  if (backsUp && asked.every(({ from }) => from !== undefined)) asked.push(BACKUP_ONLY);
  if (kind === 'none' && asked.length === 0) return {};
  const migrations = asked.map((one): PlannedMigration => {
    const run = migrationProgram(one, service);
    return {
      from: one.from ?? [state.schema],
      to: one.to ?? state.schema,
      run: run && {
        program: compileProgram(run, recipe, binding, host),
        args: run.args.map((word) => launchValue(word, binding)),
      },
      reversible: one.reversible,
      timeoutMs: one.timeout_ms,
    };
  });
  const everyRelease = asked.findIndex(({ from }) => from === undefined);
  const standing = everyRelease === -1 ? {} : { everyRelease };
  return { transition: { kind, migrations, ...standing, permitsIrreversible: cut === 'permit' } };
}
