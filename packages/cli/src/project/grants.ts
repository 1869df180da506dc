// Shows what a project wants to use on the machine, and asks the operator to grant it (I11).
import { type Answer, answered, declined } from '@idunn/client';
import { isPortGrant, onLoopback, openedDatabase } from '@idunn/init';
import { table } from '../render/table.ts';
import { type Dialogue, stopped } from './questions.ts';
import { oldPortGrants } from './take-over.ts';
import type { SurveyAnswer } from './values.ts';

const ROOT = 'root';

/** Asks the operator, and returns the grants to add to the binding. A "no" to the last question is a refusal. */
export async function askGrants(
  dialogue: Dialogue,
  { neededGrants, services, oldProject }: Pick<SurveyAnswer, 'neededGrants' | 'services' | 'oldProject'>,
  { question, isFirst }: { readonly question: string; readonly isFirst: boolean },
): Promise<Answer<readonly string[]>> {
  if (dialogue.isScript) return grantsOfScript(dialogue, neededGrants, oldPortGrants(oldProject, neededGrants));
  const databases = neededGrants.filter((need) => openedDatabase(need, services) !== undefined);
  const names = [...new Set(databases.map((one) => openedDatabase(one, services)))].join(' and ');
  const open = `The file opens the database port of ${names} to the internet. Open it? If not, it stays local.`;
  const isOpen = databases.length === 0 ? answered(true) : await dialogue.confirm(open, false);
  if (!isOpen.ok) return isOpen;

  const rows = neededGrants.map((need) =>
    !isOpen.value && databases.includes(need)
      ? ([need.narrower ?? need.grant, `${openedDatabase(need, services)}, for this server only`] as const)
      : ([need.grant, need.because] as const),
  );
  if (rows.length > 0)
    dialogue.say('It needs your permission for:', ...table(rows.map(([one, why]) => [`  ${one}`, why])));

  const grants = rows.map(([grant]) => grant);
  // The default answer is "no" if a grant could give a container control of the machine, or if a later commit added it.
  const isUsual = isFirst && grants.every((grant) => grant === ROOT || isPortGrant(grant));
  if (!isFirst && grants.some((grant) => grant !== ROOT && !isPortGrant(grant)))
    dialogue.say('Later commits get this too. Settings or idunn edit shows from which repository they may come.');
  const agreed = await dialogue.confirm(question, isUsual);
  return !agreed.ok ? agreed : agreed.value ? answered(grants) : stopped();
}

/** Decides without asking. A script gets only ports on loopback, and the ports that the old project had `open`. */
function grantsOfScript(
  dialogue: Dialogue,
  all: SurveyAnswer['neededGrants'],
  open: readonly string[],
): Answer<readonly string[]> {
  const needed = all.filter(({ grant }) => !open.includes(grant));
  const others = needed.filter((one) => onLoopback(one) === undefined);
  if (others.length > 0) {
    const words = others.flatMap(({ grant }) => (grant === ROOT ? ['--allow-root'] : ['--grant', grant]));
    const reason = `--yes does not grant ${others.map(({ grant, because }) => `${grant} (${because})`).join(', ')}`;
    return declined('compose-not-granted', reason, `If you trust the project, run: ${dialogue.commandWith(...words)}`);
  }
  for (const need of needed) {
    const wider = onLoopback(need) === need.grant ? '' : ` To open it to others: --grant ${need.grant}`;
    dialogue.say(`Granting ${onLoopback(need)}.${wider}`);
  }
  for (const grant of open) dialogue.say(`Granting ${grant}, as the old project has it.`);
  return answered([...open, ...needed.flatMap((one) => onLoopback(one) ?? [])]);
}
