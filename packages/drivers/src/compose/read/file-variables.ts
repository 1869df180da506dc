// Resolves the variables from which secrets and configs take their content. Compose prints only their names.
import { type Outcome, ok } from '@idunn/kernel';
import { type ComposeModel, fileVariablesOf, unescaped } from '../model.ts';
import { AS_JSON, type ConfigRequest, modelOf, runConfig } from './config.ts';
import type { ReadingContext } from './sandboxed.ts';

/** The project's variables, and those of its `.env` that secrets and configs name. */
export async function withFileVariables(
  context: ReadingContext,
  reading: ConfigRequest,
  model: ComposeModel,
  signal: AbortSignal,
): Promise<Outcome<Readonly<Record<string, string>>>> {
  const variables = { ...reading.values.variables };
  const missing = fileVariablesOf(model).filter((name) => !Object.hasOwn(variables, name));
  if (missing.length === 0) return ok(variables);
  // Let a dummy service inherit the variables. Compose then prints their values, so Idunn need not parse `.env`.
  const environment = Object.fromEntries(missing.map((name) => [name, null]));
  const substitute = { name: 'variables', services: { heir: { image: 'scratch', environment } } };
  const ended = await runConfig(context, { ...reading, substitute }, AS_JSON, signal);
  const read = ended.ok ? modelOf(ended.value, reading) : ended;
  if (!read.ok) return read;
  for (const [name, value] of Object.entries(read.value.services['heir']?.environment ?? {})) {
    if (value !== null) variables[name] = unescaped(value);
  }
  return ok(variables);
}
