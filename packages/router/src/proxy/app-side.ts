// What the router changes where a request reaches an app, and where its response leaves it. Another router is no app:
// it checks the password or the login again, and may set the login's cookie.

import type { AnswerHead } from '../http/answer-head.ts';
import { userLine, withoutOwnCookies, withoutSettingOwnCookies, withoutUser } from '../http/own-fields.ts';
import type { RequestHead } from '../http/request-head.ts';
import { withoutLogin } from './password-gate.ts';
import type { ServingRoute } from './serving-route.ts';
import type { Upstream } from './upstream.ts';

/** The dashboard's route, whose cookies are Idunn's own. No service can have this name. */
const DASHBOARD = '_dashboard';

export function requestFor(member: Upstream, route: ServingRoute, request: RequestHead): RequestHead {
  if (member.identity === null) return request;
  const head = route.gate === null ? request : withoutLogin(request);
  const user = head.visitor?.user ?? null;
  const sent = withoutUser(route.name === DASHBOARD ? head.lines : withoutOwnCookies(head.lines));
  const lines = user === null ? sent : `${sent}${userLine(user)}`;
  return lines === head.lines ? head : { ...head, lines };
}

export function answerOf(member: Upstream | null, route: ServingRoute, to: RequestHead, head: AnswerHead): AnswerHead {
  if (member?.identity === null || route.name === DASHBOARD) return head;
  const sent = withoutSettingOwnCookies(head.lines);
  // The app may not know that it is private, and a CDN would give its pages to strangers.
  const lines = (to.visitor?.user ?? null) === null ? sent : `${sent}Cache-Control: private\r\n`;
  return lines === head.lines ? head : { ...head, lines };
}
