import type * as shapes from './shapes.ts';

export type Shapes = typeof shapes;
/** A call refers to its schemas by name, so that a client can read the table of calls without loading zod. */
export type ShapeName = { [Name in keyof Shapes]: Shapes[Name] extends { _zod: object } ? Name : never }[keyof Shapes];

/** `bytes`: a file as `application/octet-stream`. */
type BodyName = ShapeName | 'bytes' | null;

export interface ApiCall<
  Route extends string = string,
  Query extends ShapeName | null = ShapeName | null,
  Body extends BodyName = BodyName,
  Answer extends ShapeName = ShapeName,
> {
  /** The method and the path, such as `GET /v1/builds/:build`. A path has at most one parameter. */
  readonly route: Route;
  readonly summary: string;
  readonly query: Query;
  readonly body: Body;
  /** For a stream, the schema of each message or line. */
  readonly answer: Answer;
  readonly as?: 'text/event-stream' | 'application/x-ndjson' | 'text/plain' | 'application/octet-stream';
}

type More<Query> = Pick<ApiCall, 'as'> & { readonly query?: Query };

export const get = <Path extends `/${string}`, Answer extends ShapeName, Query extends ShapeName | null = null>(
  path: Path,
  summary: string,
  answer: Answer,
  more: More<Query> = {},
): ApiCall<`GET ${Path}`, Query, null, Answer> => ({
  ...post(path, summary, null, answer, more),
  route: `GET ${path}`,
});

export const post = <
  Path extends `/${string}`,
  Body extends BodyName,
  Answer extends ShapeName,
  Query extends ShapeName | null = null,
>(
  path: Path,
  summary: string,
  body: Body,
  answer: Answer,
  more: More<Query> = {},
): ApiCall<`POST ${Path}`, Query, Body, Answer> => ({
  route: `POST ${path}`,
  summary,
  body,
  answer,
  ...more,
  query: (more.query ?? null) as Query,
});
