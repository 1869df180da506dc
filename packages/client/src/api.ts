/** The API's version: a client and a daemon that differ refuse one another by name. */
export const API_VERSION = 1;

/** The header that every answer carries. */
export const API_HEADER = 'idunn-api';

/** The header in which the bridge of `--host` names the restricted ssh key that asks. */
export const KEY_HEADER = 'idunn-key';

/** Where the relay of `idunn open` sends a browser's request; the header holds the relay's port and the real path. */
export const PAGE_RELAY = { path: '/v1/page/relay', header: 'idunn-relayed' } as const;

/** File name of the operator's socket in the runtime directory. */
export const OPERATOR_SOCKET = 'operator.sock';

/** The directory beside the releases that holds a copy of each revocation. */
export const REVOCATIONS = '.revoked';

/** Linux keeps a socket's path in 108 bytes, the closing zero included. */
export const SOCKET_PATH_LIMIT_BYTES = 107;

/** How a daemon under systemd exits after `idunn fleet down`, so that its unit does not start it again. */
export const FLEET_ENDED_STATUS = 79;
