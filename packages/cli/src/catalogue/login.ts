import type { DeepReadonly, TemplateLogin } from '@idunn/client';
import { type CommonOptions, openContext, refuse, show } from '../context.ts';
import { reachable } from '../deploy/urls.ts';
import type { Environment } from '../edge/environment.ts';
import { table } from '../render/table.ts';

/** A row for each value, under the names by which the app's own manual knows it. */
export const renderValues = (values: DeepReadonly<TemplateLogin>['values']): string[] =>
  table(values.map(({ name, value, usedAs }) => [`  ${usedAs.join(', ') || name}`, value]));

export const openingAdvice = (target: string): string =>
  `Once you have its admin account, let everybody in: idunn password remove ${target}`;

export const renderSetup = (target: string, { user, password }: NonNullable<TemplateLogin['setup']>): string[] => [
  `Only you can open ${target} so far. Your browser asks for this:`,
  ...table([
    ['  user', user],
    ['  password', password],
  ]),
  openingAdvice(target),
];

/** `idunn catalogue login SERVICE`. */
export async function showLogin(environment: Environment, target: string, options: CommonOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  return show(context, context.client.revealLogin(target, {}), ({ addresses, setup, values }) => {
    const [login, others] = [values.filter(({ isLogin }) => isLogin), values.filter(({ isLogin }) => !isLogin)];
    return [
      ...addresses.map((address) => reachable(address, context)),
      ...(setup ? renderSetup(target, setup) : []),
      ...(login.length > 0
        ? ['Login:', ...renderValues(login)]
        : ['Idunn has generated no login. The app may let its first visitor create one.']),
      ...(others.length > 0 ? ['For its databases and other parts:', ...renderValues(others)] : []),
    ];
  });
}
