import assert from 'node:assert/strict';
import { test } from 'node:test';
import { looksSecret } from './variable-names.ts';

const judged = (assignments: readonly string[], expected: boolean): string[] =>
  assignments.filter((one) => looksSecret(...(one.split(/=(.*)/s, 2) as [string, string])) !== expected);

test('a password is known by its name or by its value', () => {
  const secrets = [
    'DB_PASSWORD=1234',
    'DB_PASS=1234',
    'MYSQL_PWD=plum',
    'smtp_password=plum',
    'APP_KEY=base64:plum',
    'SECRET_KEY_BASE=plum',
    'SENTRY_DSN=https://plum@sentry.example.org/4',
    'CACHE=redis://:plum@redis:6379',
    'NEXT_PUBLIC_API=https://shop:plum@example.org',
    'ConnectionStrings__Main=Host=db;Username=shop;Password=plum',
    'FEED=https://example.org/feed?access_token=plum',
    'ALERTS=https://hooks.slack.com/services/T0/B0/a1b2c3d4e5f6a7b8c9d0e1f2',
    'SIGNING=-----BEGIN PRIVATE KEY-----\nplum',
    'MAILER=a1b2c3d4e5f6a7b8c9d0e1f2',
  ];
  assert.deepEqual(judged(secrets, true), []);
});

test('a setting stays readable, although its name mentions a secret', () => {
  const settings = [
    'LOG_LEVEL=debug',
    'ALLOW_PASSWORD_RESET=true',
    'TOKEN_TTL=15m',
    'DB_PASSWORD_FILE=/run/secrets/db',
    'AUTH_MODE=ldap',
    'AUTH_URL=https://shop.example.org/api/auth',
    'WEBHOOK_URL=https://n8n.example.org/',
    'NEXT_PUBLIC_STRIPE_KEY=pk_live_a1b2c3d4e5f6a7b8c9d0e1f2',
    'IMAGE_TAG=a1b2c3d4e5f6a7b8c9d0e1f2a1b2c3d4e5f6a7b8',
    'DATABASE_URL=postgres://db/shop',
  ];
  assert.deepEqual(judged(settings, false), []);
});
