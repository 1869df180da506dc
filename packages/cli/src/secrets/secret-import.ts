import { createReadStream } from 'node:fs';
import { resolve } from 'node:path';
import type { Answer, SecretChanges } from '@idunn/client';
import { ENV_FORMATS } from '@idunn/install/env-file';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { SECRET_LIMIT_BYTES } from '@idunn/kernel/text';
import { refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { type HiddenPrompt, readUpTo } from '../edge/secret-input.ts';
import { printLines } from '../render/print.ts';
import { type EnvImport, type ImportOptions, planImport } from './import-plan.ts';
import { nextSteps, renderChanges } from './render.ts';
import { type ChangeOptions, inFleet, invalid, tooLarge, why } from './secret.ts';

const ENV_FILE_LIMIT_BYTES = 1_048_576;
const FAULTS_SHOWN = 10;
/** Read until Ctrl-D. A line pasted after the prompt ended would go to the shell and into its history (F30). */
const ENV_FILE_PROMPT: HiddenPrompt = {
  text: 'Paste or type the env file (hidden), then press Enter and Ctrl-D: ',
  endsWith: 'ctrl-d',
};

/** `idunn secret import TARGET [FILE]`: if one line cannot be read, nothing is stored. */
export const importSecrets = (
  environment: Environment,
  target: string,
  file: string,
  options: ChangeOptions & ImportOptions,
): Promise<number> =>
  inFleet(environment, options, async (context) => {
    const existing = await context.client.secrets(target);
    if (!existing.ok) return show(context, Promise.resolve(existing), () => []);
    const stored = new Set(existing.value.secrets.flatMap(({ name, version }) => (version === null ? [] : name)));
    const read = await readEnvFile(environment, file, stored, options);
    if (!read.ok) return refuse(environment, context.json, read.refusal);

    const { secrets: imported, notes } = read.value;
    const secrets = imported.map(({ secret, value }) => ({
      name: secret,
      value: Buffer.from(value).toString('base64'),
    }));
    const answer: Answer<SecretChanges> =
      secrets.length === 0
        ? { ok: true, value: { schema: 'idunn.secret-changes/v1', target, changes: [] } }
        : await context.client.setSecrets(target, { secrets, ...why(options) });

    const variables = new Map(imported.map(({ secret, name }) => [secret, name]));
    const code = await show(context, Promise.resolve(answer), (changes) => [
      ...renderChanges(changes),
      ...nextSteps(changes, variables),
    ]);
    if (answer.ok && notes.length > 0) printLines(environment.err, notes);
    return code;
  });

async function readEnvFile(
  environment: Environment,
  file: string,
  stored: ReadonlySet<string>,
  options: ImportOptions,
): Promise<Outcome<EnvImport>> {
  const sourceName = file === '-' ? 'Standard input' : file;
  const bytes =
    file === '-'
      ? await environment.secretInput?.(ENV_FILE_PROMPT, ENV_FILE_LIMIT_BYTES)
      : await readUpTo(createReadStream(resolve(environment.directory, file)), ENV_FILE_LIMIT_BYTES);
  if (bytes && bytes.length > ENV_FILE_LIMIT_BYTES) {
    return invalid(`${sourceName} has more than ${ENV_FILE_LIMIT_BYTES} bytes.`);
  }

  const planned = planImport(bytes ?? Buffer.alloc(0), stored, options);
  if (planned.faults.length > 0) {
    const faults = planned.faults.slice(0, FAULTS_SHOWN).map((fault) => `line ${fault.line}: ${fault.why}`);
    return refused(
      refusal('secret-input-invalid', `${sourceName}, ${faults.join('; ')}.`, { remedy: remedyFor(options) }),
    );
  }
  if (planned.secrets.length + planned.notes.length === 0) return invalid(`${sourceName} has no NAME=VALUE line.`);
  const oversized = planned.secrets.find(({ value }) => Buffer.byteLength(value) > SECRET_LIMIT_BYTES);
  return oversized === undefined ? ok(planned) : tooLarge(oversized.name);
}

function remedyFor({ format }: ImportOptions): string {
  const fix = 'write the value itself into that line';
  if (format === 'kamal') return 'Let Kamal fill the values in: kamal secrets print, imported with --format docker.';
  if (format !== undefined) return `Check that --format names the right tool, or ${fix}.`;
  return `Say which tool the file is from with --format (${ENV_FORMATS.join(', ')}), or ${fix}, in single quotes.`;
}
