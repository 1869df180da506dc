import { join } from 'node:path';
import { type Answer, answered, declined, readToml } from '@idunn/client';
import { holdsSecret, RECIPE } from '@idunn/init';
import { bareLine, SECRET_LIMIT_BYTES } from '@idunn/kernel/text';
import type { Context } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { valueCommands } from '../init/value-commands.ts';
import type { Dialogue } from '../project/questions.ts';
import { printable } from '../render/print.ts';

/** Asks for each variable that the directory's recipe requires and the binding lacks. */
export async function giveValues(
  { environment, client, server }: Context,
  target: string,
  directory: string,
  dialogue: Dialogue,
): Promise<Answer<unknown>> {
  const required: unknown = Object((await readToml(join(directory, RECIPE))).value['service']).required_environment;
  const bound = await client.variables(target);
  // Ignore a faulty recipe or binding here, because planning reports it.
  if (!bound.ok || !Array.isArray(required)) return answered(null);
  const lacking = required
    .map((name) => ({ name: String(name), isSecret: holdsSecret(String(name)) }))
    .filter(
      ({ name }) => !bound.value.variables.some((variable) => variable.name === name && variable.setting !== null),
    );

  for (const [index, { name, isSecret }] of lacking.entries()) {
    const value = dialogue.isScript ? null : await promptForValue(environment, printable(name), isSecret);
    if (!value) {
      const stillLacking = lacking.slice(index);
      const commands = [...valueCommands(server?.idunn ?? 'idunn', target, stillLacking), dialogue.commandWith()];
      const reason = `${target} needs a value for ${stillLacking.map((variable) => variable.name).join(', ')}`;
      return declined('not-admitted', reason, `Run ${commands.join(', then ')}`);
    }
    const saved = await client.changeVariables(target, { variables: [{ name, value }], secret: isSecret });
    if (!saved.ok) return saved;
  }
  return answered(null);
}

async function promptForValue(environment: Environment, name: string, isSecret: boolean): Promise<string | null> {
  if (!isSecret) return environment.ask(`Value of ${name}: `);
  const prompt = { text: `Value of ${name} (hidden): `, endsWith: 'line' } as const;
  const input = await environment.secretInput?.(prompt, SECRET_LIMIT_BYTES);
  return input ? bareLine(input).toString() : null;
}
