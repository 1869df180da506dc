import type { BindingText, RefusalAnswer, SettingsChange } from '@idunn/client';
import { type CommonOptions, type Context, refuse, withSuggestion } from '../context.ts';
import { renderDifference } from '../deploy/render-difference.ts';
import { followSaved } from '../domains/domain.ts';
import { type EditorFile, openEditorFile } from '../edge/editor.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import type { FollowOptions } from '../follow/follow.ts';
import { agrees } from '../render/confirm.ts';
import { printable, printJson, printLines } from '../render/print.ts';
import { renderRefusal } from '../render/refusal.ts';
import { inFleet } from '../secrets/secret.ts';
import { annotated, withoutAnnotations } from './annotate.ts';

interface EditOptions extends CommonOptions, FollowOptions {
  readonly yes?: boolean;
  readonly restart: boolean;
}

/** The result of one round of editing. `exit` is the exit code if the user does not edit again. */
type Round = { readonly saved: SettingsChange } | { readonly exit: number; readonly refusal?: RefusalAnswer };

/** `idunn edit SERVICE`. The editor runs on this computer, also with `--host`. */
export const editBinding = (environment: Environment, target: string, options: EditOptions): Promise<number> =>
  inFleet(environment, options, async (context) => {
    const base = await context.client.binding(target);
    if (!base.ok) return refuse(environment, context.json, withSuggestion(base.refusal));
    const file = await openEditorFile(environment, `${target}.toml`);
    const ended = await editUntilSaved(context, file, base.value, options);
    if (ended === null) {
      environment.err.write(
        'Nothing was changed. If your editor is still open, it must wait, as "code --wait" does.\n',
      );
      await file.discard();
      return EXIT.done;
    }
    if ('exit' in ended) {
      environment.err.write(`Your text is kept in ${file.path}\n`);
      return ended.exit;
    }
    if (context.json) printJson(environment, ended.saved);
    else environment.out.write(`Saved the binding of ${target}.\n`);
    const { deployment } = ended.saved;
    const exit = deployment === null ? EXIT.done : await followSaved(context, target, deployment, options);
    if (exit === EXIT.done) await file.discard();
    else environment.err.write(`Your text is kept in ${file.path}\n`);
    return exit;
  });

/** Returns `null` if the user leaves the text as the server has it. */
async function editUntilSaved(
  context: Context,
  file: EditorFile,
  first: BindingText,
  options: EditOptions,
): Promise<Round | null> {
  const { environment, client, json } = context;
  let [base, shown] = [first, first.text];
  for (;;) {
    const typed = await file.edit(shown);
    if (!typed.ok) return { exit: refuse(environment, json, typed.refusal) };
    let text = withoutAnnotations(typed.value);
    if (text === base.text) return null;
    const round = await reviewAndSave(context, base, text, options);
    if ('saved' in round) return round;

    const again = await environment.ask('Edit it again? [Y/n] ');
    if (again === null || /^n/i.test(again.trim())) return round;
    let { refusal } = round;
    if (refusal?.code === 'state-changed') {
      const latest = await client.binding(base.target);
      const merged = latest.ok ? await file.merge(text, base.text, latest.value.text) : null;
      if (!latest.ok || merged === null) return round;
      [base, text] = [latest.value, merged];
      refusal = { ...refusal, remedy: 'This text has both changes. Check it, and resolve any lines with <<<<<<<.' };
    }
    shown = refusal ? annotated(text, base.file, refusal) : text;
  }
}

async function reviewAndSave(
  context: Context,
  { target, digest }: BindingText,
  text: string,
  { yes = false, restart, reason }: EditOptions,
): Promise<Round> {
  const { environment, client, json, style } = context;
  const failed = (refusal: RefusalAnswer): Round => ({ exit: refuse(environment, json, refusal), refusal });
  const request = { digest, text, ...(reason !== undefined && { reason }) };
  const review = await client.replaceBinding(target, { ...request, dryRun: true });
  if (!review.ok) return failed(review.refusal);
  const { difference, obstacle } = review.value;
  printLines(json ? environment.err : environment.out, renderReview(review.value, context));
  if (obstacle && yes && restart) return failed(obstacle);
  // The text may be meant for the next commit, so the user may save it even if the live commit cannot run with it.
  if (obstacle) printLines(environment.err, ['', 'It cannot be deployed now.', ...renderRefusal(obstacle, style)]);

  const deploys = restart && difference !== undefined;
  const question = deploys ? `Save this, and deploy ${target} with it?` : 'Save this, without a restart?';
  if (!yes && !(await agrees(environment, question))) {
    environment.err.write(`Nothing was saved.${environment.isUnattended?.() ? ' A script needs --yes.' : ''}\n`);
    return { exit: EXIT.usage, ...(obstacle && { refusal: obstacle }) };
  }
  const saved = await client.replaceBinding(target, { ...request, deploys });
  return saved.ok ? { saved: saved.value } : failed(saved.refusal);
}

export const renderReview = (review: SettingsChange, { style }: Context): string[] => [
  ...review.changes.flatMap(({ setting, before, after }) => [
    ...(before === null ? [] : [printable(`- ${setting} = ${before}`)]),
    ...(after === null ? [] : [printable(`+ ${setting} = ${after}`)]),
  ]),
  ...renderDifference(review, style),
  ...review.notes.map(printable),
];
