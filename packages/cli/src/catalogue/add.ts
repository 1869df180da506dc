// What `idunn up --app` does before and after it deploys.
import { type Answer, answered, declined, type PasteProjectRequest } from '@idunn/client';
import { NO_SANDBOX, SETUP_USER } from '@idunn/client/words';
import { isPlainValue } from '@idunn/init';
import type { Context } from '../context.ts';
import { grantForDeployment } from '../machines/grant.ts';
import type { EnteredProject } from '../project/enter.ts';
import { type ProjectOptions, SETTINGS } from '../project/options.ts';
import { commandWith, type Dialogue, dialogueOf } from '../project/questions.ts';
import { renderSurvey } from '../project/render.ts';
import { applySettings, tellDns, withTerms } from '../project/settings.ts';
import { short } from '../render/format.ts';
import { printLines } from '../render/print.ts';
import { valueOf } from '../secrets/secret.ts';
import { openingAdvice, renderSetup, renderValues } from './login.ts';

const DAILY_AT = '04:00';
export const NOT_FROM_HERE = { kind: 'other' } as const;

type AppOptions = ProjectOptions & { readonly app: string };
type Variable = NonNullable<PasteProjectRequest['variables']>[number];

/** Adds the service, unless an earlier command has. `commit` is set only if it is new. */
export async function enterApp(context: Context, target: string, options: AppOptions): Promise<Answer<EnteredProject>> {
  const { client } = context;
  // A daemon that died while it added the service has left an unfinished binding.
  const pushes = await client.pushes(target);
  const discarded = pushes.ok && pushes.value.project === 'draft' ? await client.discardProject(target, {}) : null;
  if (discarded?.ok === false) return discarded;
  const existing = await client.getTemplate(target);
  if (!existing.ok && !/^target-(?:unknown|not-bound)$/.test(existing.refusal.code)) return existing;
  if (!existing.ok) return addApp(context, target, options);

  const { template } = existing.value;
  if (template === null || !`/${template.app}`.toLowerCase().endsWith(`/${options.app.toLowerCase()}`)) {
    const reason = `there is a service ${target}, and it was not made from ${options.app}`;
    return declined('target-name-taken', reason, 'Choose another name.');
  }
  if (template.update !== null)
    say(context, `${target} keeps its compose file. Its template has changed: idunn catalogue update ${target}`);
  const applied = await applyOthers(context, target, options);
  return applied.ok ? answered({ meaning: NOT_FROM_HERE }) : applied;
}

const say = ({ environment, json }: Context, ...lines: readonly string[]): void =>
  printLines(environment.err, json ? [] : lines);

const applyOthers = async (context: Context, target: string, options: ProjectOptions): Promise<Answer<unknown>> =>
  SETTINGS.some((name) => options[name] !== undefined)
    ? applySettings(context, target, options, NOT_FROM_HERE)
    : answered(null);

async function addApp(context: Context, target: string, options: AppOptions): Promise<Answer<EnteredProject>> {
  const { environment, client } = context;
  const { app, machine, domain: [domain, ...moreDomains] = [], env = [], secret = [], followTags, ...others } = options;
  const granted = machine === undefined ? null : await grantForDeployment(context, [target], options, machine);
  if (granted?.ok === false) return granted;
  const dialogue = options.yes ? null : dialogueOf(environment, options);
  const website = options.website?.find((one) => !one.includes('='));

  const variables = env.map((word): Variable => {
    const [name = '', value = ''] = word.split(/=(.*)/s, 2);
    return { name, value, secret: false };
  });
  const typed = await typeValues(context, secret, () => true);
  if (!typed.ok) return typed;
  variables.push(...typed.value);

  say(context, `${target} is new. Reading the template ${app}…`, NO_SANDBOX);
  let agreement = options;
  const paste = () =>
    withTerms(context, agreement, (agreed) => {
      agreement = { ...options, ...agreed };
      return client.pasteProject({ target, app, machine, domain, website, variables, addresses: agreed, adds: true });
    });
  let added = await paste();
  const { asked = [] } = (added.ok ? {} : Object(added.refusal.detail)) as { asked?: readonly string[] };
  if (asked.length > 0) {
    const values = await askValues(context, dialogue, app, asked);
    if (!values.ok) return values;
    variables.push(...values.value);
    added = await paste();
  }
  if (!added.ok) return added;

  const { survey } = added.value;
  const found = await client.getTemplate(target);
  const { origin, commit = '' } = (found.ok && found.value.template) || {};
  say(context, ...(origin === undefined ? [] : [`The template is from ${origin}, at ${short(commit)}.`]));
  say(context, ...renderSurvey({ ...survey, template: { websites: [], generated: [] } }));
  await tellDns(context, target, domain === undefined ? [] : [domain]);

  const daily = followTags ?? (await offerDailyUpdates(context, target, dialogue));
  const rest = {
    ...others,
    ...(moreDomains.length > 0 && { domain: moreDomains }),
    ...(daily && { followTags: daily }),
  };
  const applied = await applyOthers(context, target, rest);
  return applied.ok ? answered({ meaning: NOT_FROM_HERE, commit: survey.commit }) : applied;
}

async function askValues(
  context: Context,
  dialogue: Dialogue | null,
  app: string,
  names: readonly string[],
): Promise<Answer<Variable[]>> {
  const reason = `${app} needs a value for ${names.join(', ')}`;
  if (dialogue === null) {
    const words = names.flatMap((name) => ['--env', `${name}=VALUE`]);
    return declined('compose-invalid', reason, `Run: ${commandWith(context.environment, words)}`);
  }
  dialogue.say(`${reason}.`);
  return typeValues(context, names, (name, value) => !isPlainValue(name, value));
}

async function typeValues(
  { environment }: Context,
  names: readonly string[],
  isSecret: (name: string, value: string) => boolean,
): Promise<Answer<Variable[]>> {
  const variables: Variable[] = [];
  for (const name of names) {
    const read = await valueOf(environment, name, {});
    if (!read.ok) return declined(read.refusal.code, read.refusal.reason, read.refusal.remedy);
    const value = read.value.toString();
    variables.push({ name, value, secret: isSecret(name, value) });
  }
  return answered(variables);
}

/** Returns the time of the daily update, if the user wants one. A script gets none unless it asks. */
async function offerDailyUpdates(context: Context, target: string, dialogue: Dialogue | null) {
  const question = `Every day at ${DAILY_AT} UTC, rehearse new images of ${target} on a copy, and update if they work?`;
  const agreed = await dialogue?.confirm(question, true);
  if (agreed?.ok === true && agreed.value) return `${DAILY_AT} UTC`;
  say(context, `For daily updates, which Idunn rehearses first: idunn up ${target} --follow-tags ${DAILY_AT}`);
  return undefined;
}

/** Shows the generated login after the first deployment, but only on a terminal, because a script's log is kept. */
export async function tellLogin({ environment, client, json }: Context, target: string): Promise<void> {
  if (json) return;
  const revealed = environment.out.terminal ? await client.revealLogin(target, {}) : null;
  const login = revealed?.ok === true ? revealed.value.values.filter(({ isLogin }) => isLogin) : [];
  const shown = login.length > 0 ? ['Login:', ...renderValues(login)] : [];
  const setup = revealed?.ok === true ? revealed.value.setup : undefined;
  const listed = setup === undefined ? await client.domains(target) : null;
  const isClosed = listed?.ok === true && listed.value.password?.user === SETUP_USER;
  const gate = setup
    ? renderSetup(target, setup)
    : isClosed
      ? [`${target} asks for a password.`, openingAdvice(target)]
      : [];
  printLines(environment.out, [...gate, ...shown, `For the generated passwords: idunn catalogue login ${target}`]);
}
