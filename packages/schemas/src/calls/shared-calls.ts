import { get, post } from './call.ts';

/** The calls about what several services share. */
export const shared = {
  listSharedVariables: get('/v1/shared/variables', 'Shared variables, and their services', 'sharedVariables'),
  changeSharedVariables: post(
    '/v1/shared/variables',
    'Set or unset shared variables, and save them for their services',
    'changeSharedVariablesRequest',
    'sharedVariables',
  ),
  listGitCredentials: get('/v1/shared/git', 'Shared Git credentials, never a value', 'gitCredentials'),
  setGitToken: post('/v1/shared/git', 'Store a shared Git token', 'setGitTokenRequest', 'gitCredentials'),
  makeGitKey: post('/v1/shared/git/key', 'Make a shared ssh key', 'makeGitKeyRequest', 'gitCredentials'),
  removeGitCredential: post(
    '/v1/shared/git/remove',
    'Remove a shared Git credential',
    'removeGitCredentialRequest',
    'gitCredentials',
  ),
};
