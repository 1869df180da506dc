// Asks what becomes of a proxy in the compose file that wants the ports of Idunn's router.
import { type Answer, answered, declined } from '@idunn/client';
import { competingProxy, portsOf } from '@idunn/init';
import type { ProjectOptions } from '../options.ts';
import type { Dialogue } from '../questions.ts';
import type { SurveyAnswer } from '../values.ts';

/** Leaves these containers out of the project, and reads it again. */
export type Resurvey = (leaveOut: readonly string[]) => Promise<Answer<SurveyAnswer>>;

interface Settled {
  readonly survey: SurveyAnswer;
  /** The proxy's port or `none`, if the answer decides the website. */
  readonly website?: string;
}

export async function settleProxy(
  dialogue: Dialogue,
  survey: SurveyAnswer,
  options: ProjectOptions,
  resurvey: Resurvey,
): Promise<Answer<Settled>> {
  const leaveOut = async (names: readonly string[]): Promise<Answer<Settled>> => {
    const unknown = names.find((name) => survey.services.every((one) => one.name !== name));
    const remedy = `The containers are ${survey.services.map(({ name }) => name).join(', ')}.`;
    if (unknown !== undefined) return declined('init-unrecognised', `the project has no container ${unknown}`, remedy);
    const without = names.length === 0 ? answered(survey) : await resurvey(names);
    return without.ok ? answered({ survey: without.value }) : without;
  };
  if (options.leaveOut !== undefined) return leaveOut(options.leaveOut.filter((name) => name !== 'none'));

  const known = competingProxy(survey);
  const port = portsOf(survey.services).find(({ service, published, isProxy }) =>
    known === undefined ? isProxy : service === known.service && published?.port === 80,
  );
  if (port === undefined || (options.website ?? options.containerPort ?? options.tcp) !== undefined)
    return answered({ survey });
  const { service } = port;
  const isReplaceable = known?.onlyRoutes === true;
  const what = `${service} takes ${port.isProxy ? 'the ports 80 and 443' : 'port 80'}`;
  dialogue.say(
    isReplaceable ? `${what}, and only does what Idunn’s router does.` : `${what}.`,
    ...(survey.declared?.unread ?? []).flatMap(({ text, proxy }) => (proxy === service ? `  ${text}` : [])),
  );

  const loops = known?.redirectsToHttps
    ? ' With a domain it would redirect to itself, until you turn its HTTPS off.'
    : '';
  const behind = { answer: 'behind', label: `Put its HTTP port behind the router.${loops}` } as const;
  const out = { answer: 'out', label: 'Leave it out. The router serves its websites, and gets certificates.' } as const;
  const keeps = {
    answer: 'keeps',
    label: 'Let it keep its ports. Idunn then replays and watches no request.',
  } as const;
  // A script that asks for no domain runs the file as it is written.
  const prefersOut = isReplaceable && (!dialogue.isScript || (options.domain ?? options.agreeToTerms) !== undefined);
  const choices = [
    ...(prefersOut ? [out, behind] : known ? [behind, out] : [behind]),
    ...((options.domain ?? options.port ?? options.health) === undefined ? [keeps] : []),
  ];
  const question = `What should Idunn do with ${service}?`;
  const chosen =
    choices.length === 1
      ? answered(0)
      : await dialogue.choose(
          question,
          choices.map(({ label }) => label),
        );
  if (!chosen.ok) return chosen;

  const [answer, itself] = [choices[chosen.value]?.answer, `${service}:${port.port}`];
  if (answer === 'keeps') return answered({ survey, website: 'none' });
  if (answer === 'out') {
    if (dialogue.isScript) dialogue.say(`Leaving ${service} out. --website ${itself} puts it behind the router.`);
    return leaveOut([service, ...(known?.companions ?? [])]);
  }
  const other = known && dialogue.isScript ? ` --leave-out ${service} runs the project without it.` : '';
  dialogue.say(`Idunn’s router sends its requests to ${itself} as plain HTTP.${other}`);
  return answered({ survey, website: itself });
}
