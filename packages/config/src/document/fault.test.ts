import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBinding } from '../binding/parse.ts';
import { parseFleet } from '../fleet/parse.ts';

test('a mistake on the line of a webhook does not show its secret', () => {
  const url = 'https://ada:hunter2@hooks.example.org/T0/hunter3?key=hunter4';
  for (const line of [`webhok = "${url}"`, `webhook = "${url}`, `webhook = ${url}`, `webhook = ["${url}"]`]) {
    const text = ['schema = "idunn.fleet/v1"', 'id = "home"', '[[notify]]', 'id = "chat"', line].join('\n');
    const said = JSON.stringify(parseFleet(text, '/etc/idunn/fleet.toml'));
    assert.match(said, /https:\/\/\*{11}@hooks\.example\.org\/\*{22}/, line);
    assert.doesNotMatch(said, /hunter/, line);
  }
});

test('an origin that is refused for its password is shown without it', () => {
  const text = 'schema = "idunn.binding/v1"\n[source]\norigin = "https://ada:hunter2@example.org/shop.git"\n';
  const said = JSON.stringify(parseBinding(text, 'bindings/shop.toml'));
  assert.match(said, /https:\/\/\*{11}@example\.org\/shop\.git/);
  assert.doesNotMatch(said, /hunter/);
});
