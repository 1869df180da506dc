import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatUrl, loginUrl, parseUrl } from './url.ts';

test('a URL is read as people paste it, and written as libpq reads it', () => {
  for (const [pasted, expected] of [
    ['postgres://u:p@h/d\n', 'u:p@h:5432/d'],
    ["psql 'postgresql://u:p@h/d?sslmode=require'", 'u:p@h:5432/d?sslmode=require'],
    ['DATABASE_URL="postgresql://u:p@h:6/d?schema=public"', 'u:p@h:6/d'],
    ['postgresql+psycopg://u@[::1]', 'u@[::1]:5432/u'],
    ['jdbc:postgresql://h:6/d?user=u&password=p@q&ssl=true', 'u:p%40q@h:6/d?sslmode=require'],
    ['postgres://u:a@b/c#d?e%@h/d', 'u:a%40b%2Fc%23d%3Fe%25@h:5432/d'],
    ['postgres://u@azure:a%2Bb+c@h/d?options=-c%20a=b', 'u%40azure:a%2Bb%2Bc@h:5432/d?options=-c%20a%3Db'],
    ['postgres://u:p@/d?host=/run/postgresql', 'u:p@localhost:5432/d?host=%2Frun%2Fpostgresql'],
  ] as const) {
    const url = formatUrl(parseUrl(pasted) ?? assert.fail(pasted));
    assert.equal(url, `postgresql://${expected}`);
    assert.equal(formatUrl(parseUrl(url) ?? assert.fail(url)), url);
  }
  for (const text of ['', 'host=h user=u', 'postgres://h/d', 'postgres://u:p@h,i/d', 'postgres://u:p@h:70000/d']) {
    assert.equal(parseUrl(text), null, text);
  }
});

test('a program’s URL keeps the TLS mode, and nothing that identifies Idunn', () => {
  const admin = parseUrl('postgres://h/d?user=u&password=p&sslmode=require&sslkey=/k&sslcert=/c') ?? assert.fail();
  const login = { user: 'role', password: 'own', dbname: 'shop' };
  assert.equal(loginUrl(admin, login, '[::1]:6432'), 'postgresql://role:own@[::1]:6432/shop?sslmode=require');
});

test('a pooler may add a project to the user name', () => {
  const admin = { user: 'idunn', host: 'db.example.org', port: '5432' };
  const url = loginUrl(admin, { user: 'shop_1', password: 'p', dbname: 'shop' }, '{role}.abc@pool.example.org:6543');
  assert.equal(url, 'postgresql://shop_1.abc:p@pool.example.org:6543/shop');
});
