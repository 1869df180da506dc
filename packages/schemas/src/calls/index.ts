import type { z } from 'zod';
import type { ShapeName, Shapes } from './call.ts';
import { CALLS } from './calls.ts';

export type { ApiCall, ShapeName } from './call.ts';
export { CALL_GROUPS, CALLS } from './calls.ts';
export { LOGIN } from './login.ts';

type Calls = typeof CALLS;
export type CallName = keyof Calls;

type Parsed<Name> = Name extends ShapeName ? z.output<Shapes[Name]> : undefined;
type Written<Name> = Name extends ShapeName ? z.input<Shapes[Name]> : undefined;

/** The body as a client writes it. */
export type CallRequest<Name extends CallName> = Written<Calls[Name]['body']>;
/** The body as the daemon has parsed it. */
export type BodyOf<Name extends CallName> = Parsed<Calls[Name]['body']>;
export type QueryOf<Name extends CallName> = Parsed<Calls[Name]['query']>;
export type CallAnswer<Name extends CallName> = Parsed<Calls[Name]['answer']>;
/** The name of the path's parameter; `never` if it has none. */
export type ParameterOf<Name extends CallName> = ParametersIn<Calls[Name]['route']>;

type ParametersIn<Route extends string> = Route extends `${string}:${infer Rest}`
  ? Rest extends `${infer Parameter}/${infer Further}`
    ? Parameter | ParametersIn<Further>
    : Rest
  : never;

export function routeOf(name: CallName): { readonly method: 'GET' | 'POST'; readonly path: string } {
  const [method, path] = CALLS[name].route.split(' ') as ['GET' | 'POST', string];
  return { method, path };
}
