import type { ChangeVariablesRequest } from '@idunn/client';
import type { Binding } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { parseEnvFile } from '@idunn/kernel/env-file';
import { changeVariablesRequest } from '@idunn/schemas';
import { writtenFor } from './settings.ts';

type Variable = ChangeVariablesRequest['variables'][number];

const invalid = (reasons: readonly string[]): Outcome<never> =>
  refused(
    refusal('secret-input-invalid', reasons.slice(0, 10).join(' '), { remedy: 'Nothing was saved. Correct the text.' }),
  );

/**
 * Reads variables from the text of a .env file. Most such files have a line that cannot apply here, such as PORT. That
 * line is left out with a note, and the note never shows the value.
 */
export function readEnvText(
  binding: Binding,
  request: ChangeVariablesRequest,
  whyLocked: (variable: Variable) => string | undefined,
): Outcome<{ readonly variables: Variable[]; readonly notes: string[] }> {
  const { entries, faults, format } = parseEnvFile(Buffer.from(request.envText ?? ''));
  if (faults.length > 0) return invalid(faults.map(({ line, why }) => `Line ${line}: ${why}.`));
  const [lastEntries, notes] = [[...new Map(entries.map((entry) => [entry.name, entry])).values()], [] as string[]];
  const checked = changeVariablesRequest.shape.variables.safeParse(
    lastEntries.map(({ name, value }) => ({ name, value })),
  );
  if (!checked.success) {
    return invalid(
      checked.error.issues.map(
        ({ path, message }) => `Line ${lastEntries.at(Number(path[0] ?? -1))?.line}: ${message}.`,
      ),
    );
  }
  const variables = lastEntries.filter((entry) => {
    const { name, value, doubt = /\$[{(]/.test(value) ? 'it looks like a reference' : undefined } = entry;
    const written = writtenFor(binding, entry, request);
    const isHidden = value === '[SENSITIVE]' || (format === 'vercel' && value === '');
    const whyLeftOut =
      whyLocked(entry) ?? (written.ok ? isHidden && 'The file hides its value.' : written.refusal.reason);
    if (whyLeftOut || doubt)
      notes.push(whyLeftOut ? `${name} was left out. ${whyLeftOut}` : `${name} was saved as text, but ${doubt}.`);
    return !whyLeftOut;
  });
  return variables.length > 0 ? ok({ variables, notes }) : invalid(['The text sets no variable.', ...notes]);
}
