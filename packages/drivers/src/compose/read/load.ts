// Reads a project with today's variables and secrets, and checks it against the plan's grants.
import { projectOf } from '@idunn/config';
import { type Outcome, ok, refused } from '@idunn/kernel';
import { MOUNT_MODES_FILE, readMountModes } from '@idunn/kernel/text';
import { namedIn } from '../links/named.ts';
import type { ComposeModel } from '../model.ts';
import type { LoadProject } from '../ports.ts';
import { PREVIEW_GRANTS, withoutGrants } from '../preview/model.ts';
import { AS_JSON, type ConfigRequest, loneModel, modelOf, runConfig } from './config.ts';
import { withoutServices } from './declared/left-out.ts';
import { withFileVariables } from './file-variables.ts';
import { judgeModel, whyRefused } from './grants/judge.ts';
import { writableUploadPaths } from './paths.ts';
import type { ReadingContext } from './sandboxed.ts';
import { trackedAt } from './tree.ts';
import { readValues, untrackedContents } from './values.ts';

export const loadProject: LoadProject = async (context, { target, launch, tree }, signal) => {
  const project = projectOf(launch);
  if (project === null) throw new TypeError('not a Compose project');
  const literals = Object.entries(launch.environment).flatMap(([name, value]) =>
    'literal' in value ? [[name, value.literal] as const] : [],
  );
  const values = await readValues(Object.fromEntries(literals), launch.secrets, context.secrets);
  if (!values.ok) return values;

  const reading = { target, tree, project, values: values.value };
  const model = await readModel(context, reading, signal);
  if (!model.ok) return model;

  // Ports cannot cause a refusal here. The router publishes only the plan's TCP ports, and Docker only the other
  // granted ports, whatever the model says today.
  const judged = judgeModel(launch.isolated ? withoutGrants(model.value) : model.value, {
    grants: launch.isolated ? PREVIEW_GRANTS : project.grants,
    trackedAt: (path) => trackedAt(tree, path),
    isReplaced: () => true,
  });
  const why = whyRefused(target, judged);
  if (why !== null) return refused(why);

  const variables = await withFileVariables(context, reading, judged.model, signal);
  if (!variables.ok) return variables;
  const contents = untrackedContents(project.untracked, values.value);
  const uploads = [...contents].filter(([path]) => !path.startsWith('../') && path !== MOUNT_MODES_FILE);
  return ok({
    model: judged.model,
    variables: variables.value,
    uploads: new Map(uploads),
    writable: writableUploadPaths(judged.model, project, (path) => trackedAt(tree, path)),
    modes: launch.isolated ? {} : readMountModes(String(contents.get(MOUNT_MODES_FILE) ?? '')),
    named: namedIn(model.value),
    redact: values.value.redact,
  });
};

async function readModel(
  context: ReadingContext,
  reading: ConfigRequest,
  signal: AbortSignal,
): Promise<Outcome<ComposeModel>> {
  const { dockerfile } = reading.project;
  if (dockerfile !== undefined) return ok(loneModel(reading, dockerfile));
  const ended = await runConfig(context, reading, AS_JSON, signal);
  const model = ended.ok ? modelOf(ended.value, reading) : ended;
  return model.ok ? ok(withoutServices(model.value, reading.project.leftOut)) : model;
}
