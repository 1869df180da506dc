import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EXIT, exitOfRefusal } from '../exit.ts';
import { whyNoGreeting } from './no-greeting.ts';

test('each end of ssh has its refusal, which shows what ssh said and fails a pipeline', () => {
  for (const [exitCode, err, code, reason] of [
    [255, 'ssh: connect to host a port 22: Connection refused', 'host-unreachable', /did not reach/],
    [255, 'ssh: connect to host a port 22: Permission denied', 'host-unreachable', /did not reach/],
    [255, 'ada@a: Permission denied (publickey).', 'host-login-refused', /refused/],
    [255, 'Host key verification failed.', 'host-key-untrusted', /not known/],
    [255, 'REMOTE HOST IDENTIFICATION HAS CHANGED!\r\nHost key verification failed.', 'host-key-untrusted', /differs/],
    [127, 'sh: 1: exec: idunn: not found', 'host-idunn-missing', /PATH/],
    [1, 'sudo: idunn: command not found', 'host-idunn-missing', /PATH of sudo/],
    [1, 'sudo: a password is required', 'host-sudo-refused', /sudo/],
    [127, 'bash: line 1: sudo: command not found', 'host-sudo-refused', /sudo/],
    [2, "error: unknown command 'bridge'", 'host-version-mismatch', /too old/],
    [1, 'This account is currently not available.', 'host-answer-unexpected', /exited with 1/],
    ['given-up', 'Welcome', 'host-answer-unexpected', /silent/],
  ] as const) {
    const refusal = whyNoGreeting('ssh://a', { exitCode, out: '', err });
    assert.deepEqual([refusal.code, refusal.detail], [code, { ssh: err.split('\r\n') }]);
    assert.match(refusal.reason, reason);
    assert.equal(exitOfRefusal(refusal), EXIT.failed);
  }
});
