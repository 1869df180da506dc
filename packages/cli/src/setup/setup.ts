import { type Answer, answered, type Client, createClient, declined, OBSERVER, operatorSocket } from '@idunn/client';
import type { SetupFacts, SetupPlan } from '@idunn/install/setup';
import {
  applyChanges,
  driverOffers,
  lookAtSetup,
  placeSetup,
  planRemoval,
  planSetup,
  type SetupPlace,
} from '@idunn/install/setup';
import { shellLine } from '@idunn/install/shell';
import { sudoCaller, systemdRuns } from '@idunn/install/system';
import { catalogue } from '@idunn/kernel';
import { type CommonOptions, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { agrees } from '../render/confirm.ts';
import { printJson, printLines } from '../render/print.ts';
import { signsOf, styleOf } from '../render/style.ts';
import { offerDocker } from './docker.ts';
import { renderChanges, renderKept, renderOffers, withoutPasswords } from './render.ts';

export interface SetupOptions extends CommonOptions {
  readonly yes?: boolean;
  readonly print?: boolean;
  readonly remove?: boolean;
  readonly allowPort?: number;
  readonly docker?: boolean;
  /** Set if the laptop added `--yes` after a person confirmed the plan. That person can still be asked about Docker. */
  readonly asksAboutDocker?: boolean;
}

interface Prepared extends SetupPlace {
  readonly facts: SetupFacts;
  readonly plan: SetupPlan;
}

/** `idunn setup` and `idunn setup --remove`. Both can be repeated after an interruption. */
export async function setup(environment: Environment, options: SetupOptions): Promise<number> {
  const { json = false, print = false, remove = false } = options;
  const prepared = await prepare(environment, options);
  if (!prepared.ok) return refuse(environment, json, prepared.refusal);
  const { fleet, directories, facts, plan } = prepared.value;
  const { unit } = facts;
  const maskedPlan = withoutPasswords(plan);
  // A setup from a laptop already prints a lot, so it leaves out the offers of drivers.
  const offers = remove || environment.caller ? [] : await driverOffers(environment.root);
  const style = styleOf(environment, environment.out);
  const say = (...lines: string[]): void => (json ? undefined : printLines(environment.out, lines));
  const finish = (applied: boolean): number => {
    const answer = {
      schema: 'idunn.setup/v1',
      fleet: fleet.id,
      directory: fleet.directory,
      unit,
      applied,
      ...maskedPlan,
    };
    if (json) printJson(environment, { ...answer, offers });
    return EXIT.done;
  };
  const setupContext = { environment, located: fleet, directories, unit };
  const subject = `the fleet ${fleet.id} in ${fleet.directory}`;

  if (plan.changes.length === 0) {
    say(remove ? 'Nothing to undo.' : `Nothing to do: ${unit.name} runs ${subject}.`, ...renderKept(plan));
    say(...renderOffers(offers));
    const offered = remove || print ? null : await offerDocker(setupContext, options, say);
    return offered?.ok === false ? refuse(environment, json, offered.refusal) : finish(false);
  }

  const head = remove ? `To undo the setup of ${subject}:` : `To set up ${subject}, run by ${facts.user.name}:`;
  // With --yes, the laptop has already shown its own plan, so the server prints none.
  if (!(environment.caller && options.yes))
    say(style.bold(head), ...renderChanges(maskedPlan, unit, print, style), ...renderKept(plan), '');
  if (offers.length > 0) say(...renderOffers(offers), '');
  if (print) return finish(false);

  if (!(await isConfirmed(environment, options))) return unconfirmed(environment, json);
  const done = await applyChanges(setupContext, plan.changes, ({ what }) =>
    say(`${style.good(signsOf(style).yes)} ${what}`),
  );
  if (!done.ok) return refuse(environment, json, done.refusal);
  if (remove) return finish(true);

  const client = createClient(operatorSocket(directories));
  await waitForObserver(environment, client);
  const running = await client.version();
  if (!running.ok) return refuse(environment, json, running.refusal);
  const flag = options.fleet === undefined ? '' : ` --fleet ${shellLine([fleet.directory])}`;
  const idunn = `${sudoCaller(environment) === null ? '' : 'sudo '}idunn${flag}`;
  say('', `The daemon answers, pid ${running.value.pid}, and starts at boot as ${unit.name}.`);

  const offered = await offerDocker(setupContext, options, say);
  if (!offered.ok) return refuse(environment, json, offered.refusal);
  const firstStep = environment.root
    ? 'up, in a repository with a compose file or Dockerfile; in others, init'
    : 'init, in the repository of a service';
  const next = facts.bindings.length === 0 ? firstStep : 'doctor';
  if (environment.caller === undefined) say(`For the dashboard, run ${idunn} open`, `Next: ${idunn} ${next}`);
  return finish(true);
}

const OBSERVER_WAIT = { everyMs: 100, times: 100 };

/**
 * Waits for the observer, so that an immediate `idunn doctor` finds nothing half started. Doctor reports any problem
 * that remains.
 */
async function waitForObserver(environment: Environment, client: Client): Promise<void> {
  for (let attempt = 0; attempt < OBSERVER_WAIT.times; attempt++) {
    const status = await client.status();
    if (!status.ok || status.value.targets.some((entry) => entry.target === OBSERVER && entry.health === 'healthy'))
      return;
    await new Promise<void>((resolve) => void environment.after(OBSERVER_WAIT.everyMs, resolve));
  }
}

async function prepare(environment: Environment, options: SetupOptions): Promise<Answer<Prepared>> {
  if (!(await systemdRuns())) {
    return declined('systemd-missing', 'systemd does not run on this machine', catalogue['systemd-missing'].remedy);
  }
  const place = await placeSetup(environment, options.fleet);
  if (!place.ok) return place;
  const inspected = await lookAtSetup(environment, place.value);
  if (!inspected.ok) return inspected;
  const facts = inspected.value;
  if (options.remove === true) return answered({ ...place.value, facts, plan: planRemoval(facts) });
  const plan = planSetup(facts, options.allowPort ?? null);
  if (!plan.ok) return plan;
  // Do not stop a running daemon for a new one that would reject the fleet's file.
  const usable = facts.daemon === null ? null : await createClient(operatorSocket(place.value.directories)).fleet();
  return usable === null || usable.ok ? answered({ ...place.value, facts, plan: plan.value }) : usable;
}

export const isConfirmed = async (environment: Environment, { yes, json }: SetupOptions): Promise<boolean> =>
  yes === true || (json !== true && agrees(environment, 'Go on?'));

export function unconfirmed(environment: Environment, json: boolean): number {
  refuse(environment, json, {
    code: 'words-invalid',
    reason: 'the plan was not confirmed, so nothing changed',
    remedy: 'Answer y on a terminal, or add --yes. --print shows the plan with the text of each file.',
  });
  return EXIT.usage;
}
