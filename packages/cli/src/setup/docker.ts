import { type Answer, answered, declined } from '@idunn/client';
import { applyChanges, lookAtDocker, planDocker, type SetupContext } from '@idunn/install/setup';
import type { Environment } from '../edge/environment.ts';

/**
 * Offers what Compose projects need, once the fleet runs. Only `--docker` or a person's answer installs it, so a
 * script that has always passed `--yes` gets neither a question nor a package.
 */
export async function offerDocker(
  context: SetupContext & { readonly environment: Environment },
  {
    docker,
    yes,
    json,
    asksAboutDocker,
  }: Readonly<Partial<Record<'docker' | 'yes' | 'json' | 'asksAboutDocker', boolean>>>,
  say: (...lines: string[]) => void,
): Promise<Answer<unknown>> {
  const { environment } = context;
  if (docker === false || (!environment.root && docker !== true)) return answered(null);
  if (!environment.root) {
    return declined(
      'setup-conflict',
      'Compose projects need a daemon that runs as root',
      'Run sudo idunn setup --docker.',
    );
  }

  const offer = planDocker(await lookAtDocker());
  if (offer.kind === 'complete') return answered(null);
  const lacksText = `To run a compose file or a Dockerfile, this server lacks ${offer.parts}`;
  if (offer.kind === 'by-hand') {
    return docker
      ? declined('setup-failed', lacksText, offer.advice)
      : answered(say('', `${lacksText}. ${offer.advice}`));
  }

  const mayAsk = json !== true && (yes !== true || asksAboutDocker === true) && environment.out.terminal;
  const answer = docker ? 'y' : mayAsk ? await environment.ask(`\n${lacksText}. Install that now? [Y/n] `) : null;
  if (answer === null) return answered(say('', `${lacksText}. idunn setup --docker installs that.`));
  if (!/^(?:y|yes|)$/i.test(answer.trim())) return answered(null);
  say(`Running the package manager, to ${offer.change.what}…`);
  return applyChanges(context, [offer.change], () => say(`Installed ${offer.parts}.`));
}
