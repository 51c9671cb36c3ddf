// Not in the files of the schemas, so that code that needs only the numbers does not load the schema library.

/** Maximum number of requests in one bulk request, and of addresses in one list. */
export const BULK_LIMIT = 10_000;
/** Maximum number of addresses in one contiguous range. */
export const COUNT_LIMIT = 65_536;
/** Maximum number of networks that one request carves. */
export const CARVE_LIMIT = 1000;
/** Maximum number of networks and containers in one plan. */
export const PLAN_LIMIT = 10_000;
/** How long a request may wait for an address, in seconds. The server closes connections that are silent for 30 s. */
export const WAIT_LIMIT = 25;
/** Maximum size of a request body, in bytes. */
export const BODY_LIMIT = 64 * 1024;
/** Maximum size of a request body that lists thousands of items, in bytes. */
export const BULK_BODY_LIMIT = 8 * 1024 * 1024;
/** Maximum nesting of the JSON in a body, far more than any request has. */
export const MAX_LEVELS = 1000;
/** Maximum number of objects and lists in a body. The members that the API knows are too long for more to fit in 8 MiB. */
export const MAX_CONTAINERS = 1_000_000;
/** Names in one object of a body, after which unknown ones are skipped. No more fit into a body of {@link BODY_LIMIT}. */
export const MAX_NAMES = 10_000;

/** Of a container whose free space is listed in the tree. With more, it is left out. */
export const MAX_FREE_BLOCKS = 2500;

/** The highest epoch of a VM. It has 15 digits, so it is exact in JSON. */
export const MAX_EPOCH = 999_999_999_999_999;

/** A list of more blocks than this needs a limit. It is the number of addresses of a /8, while an IPv6 /32 has 256 times as many /64s. */
export const BLOCK_LIST_LIMIT = 2n ** 24n;

/** The rows of a longer list that arrive before it breaks off, so that a pipe into `head` works: the /64s of a /48. */
export const FIRST_BLOCKS = 65_536;
