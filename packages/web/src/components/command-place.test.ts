import assert from 'node:assert/strict';
import { test } from 'node:test';
import { placeOf, sshArgument, withPlace } from './command-place.ts';

test('a command names the relay’s server, or else the dashboard’s domain', () => {
  const doctor = (...from: Parameters<typeof placeOf>): string => withPlace('idunn doctor', placeOf(...from));
  assert.equal(doctor(null, '127.0.0.1'), 'idunn doctor');
  assert.equal(doctor('ssh://root@web1', '127.0.0.1'), 'idunn --host root@web1 doctor');
  assert.equal(doctor('ssh+sudo://ada@[::2]:22', '127.0.0.1'), "idunn --host 'ssh+sudo://ada@[::2]:22' doctor");
  assert.equal(doctor(null, 'ops.example.org'), 'idunn --host root@ops.example.org doctor');
  assert.equal(doctor(null, 'a.example', '/srv/f'), 'idunn --host ssh://USER@a.example --fleet /srv/f doctor');
  assert.equal(doctor(null, 'localhost', "/srv/Zoë's $& b"), `idunn --fleet '/srv/Zoë'\\''s $& b' doctor`);
  assert.equal(sshArgument(placeOf('ssh+sudo://ada@web1:2222', '127.0.0.1')), 'ssh://ada@web1:2222');
});

test('each command of a sentence gets the server, and other words stay', () => {
  const place = { host: 'ssh://h', fleet: '/f' };
  assert.equal(
    withPlace('Run idunn down a && idunn hold clear --fleet.', place),
    'Run idunn --host ssh://h --fleet /f down a && idunn --host ssh://h hold clear --fleet.',
  );
  for (const text of ['The user idunn owns /etc/idunn now.', 'idunn daemon --detach', 'Run idunn setup --host a@b.'])
    assert.equal(withPlace(text, place), text);
});
