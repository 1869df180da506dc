import type { AskedVariable } from '@idunn/init';

/** The commands that give a service the values that only its operator knows. */
export function valueCommands(
  idunn: string,
  target: string,
  asked: readonly Pick<AskedVariable, 'name' | 'isSecret'>[],
): readonly string[] {
  const { plain = [], secret = [] } = Object.groupBy(asked, ({ isSecret }) => (isSecret ? 'secret' : 'plain'));
  return [
    ...(plain.length === 0 ? [] : [`${idunn} env set ${target} ${plain.map(({ name }) => `${name}=VALUE`).join(' ')}`]),
    ...(secret.length === 0 ? [] : [`${idunn} env set ${target} ${secret.map(({ name }) => name).join(' ')} --secret`]),
  ];
}
