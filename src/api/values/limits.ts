// These limits are separate from the schemas, so that code that needs only the numbers does not load the schema library.

/** Maximum number of requests in one bulk request, and of addresses in one list. */
export const BULK_LIMIT = 10_000;
/** Maximum number of addresses in one contiguous range. */
export const COUNT_LIMIT = 65_536;
/** Maximum number of networks that one request carves. */
export const CARVE_LIMIT = 1000;
/** Maximum number of networks and containers in one plan. */
export const PLAN_LIMIT = 10_000;
/** The maximum time that a request may wait for a free address, in seconds. */
export const WAIT_LIMIT = 25;
/** Maximum size of a request body, in bytes. */
export const BODY_LIMIT = 64 * 1024;
/** Maximum size of a request body that lists thousands of items, in bytes. */
export const BULK_BODY_LIMIT = 8 * 1024 * 1024;
/** Maximum nesting of the JSON in a body, far more than any request has. */
export const MAX_LEVELS = 1000;
/** Maximum number of objects and lists in a body. A request with this API's fields reaches {@link BULK_BODY_LIMIT} first. */
export const MAX_CONTAINERS = 1_000_000;
/** The number of keys in one object after which unknown keys are skipped. No more fit into a body of {@link BODY_LIMIT}. */
export const MAX_NAMES = 10_000;

/** Maximum number of free blocks of a container whose free ranges the tree lists. If it has more, its free ranges are omitted. */
export const MAX_FREE_BLOCKS = 2500;

/** The highest epoch of a VM. It has 15 digits, so it is exact in JSON. */
export const MAX_EPOCH = 999_999_999_999_999;

/**
 * Maximum number of blocks that are listed without a `limit`. This is the number of addresses in a /8; an IPv6 /32 has 256 times as many
 * /64s.
 */
export const BLOCK_LIST_LIMIT = 2n ** 24n;

/**
 * A list that exceeds {@link BLOCK_LIST_LIMIT} breaks off only after this many rows, so that piping it into `head` works. A /48 has this
 * many /64s.
 */
export const FIRST_BLOCKS = 65_536;

/** How many hosts without an agent a summary lists. A caller that allocates can make up any number of such names. */
export const MAX_HOSTS_WITHOUT_AGENT = 20;

/** The grace period of reconciling, unless a request or a provider sets another. */
export const DEFAULT_GRACE_SECONDS = 600;

/** The most allocations that the parameter `also` may name, so that the URL passes a proxy. */
export const MAX_ALSO = 100;
