// The project's own rules, as a plugin for oxlint. Each has its own name, so that .oxlintrc.json can exempt other files from each.
// The syntax of selectors: https://github.com/estools/esquery

/** A rule that reports every node that matches one of the selectors. */
function forbid(message, ...selectors) {
  return {
    meta: { type: 'problem', messages: { forbidden: message } },
    create: (context) => ({ [selectors.join(', ')]: (node) => context.report({ node, messageId: 'forbidden' }) }),
  };
}

const member = (object, name) =>
  `MemberExpression[object.name="${object}"]:matches([property.name="${name}"], [property.value="${name}"])`;
const identifier = (pattern) => `:not(ImportSpecifier) > Identifier[name=/^(?:${pattern})$/]`;

/** An array literal whose elements are all written out. */
const TUPLE = 'ArrayExpression:not(:has(> SpreadElement))';

const TOP_LEVEL = ':matches(Program, Program > ExportNamedDeclaration) > VariableDeclaration';
/** A value that outlives every call, unless it has a type of its own. */
const UNTYPED = `:matches(${TOP_LEVEL} > VariableDeclarator:not([id.typeAnnotation]), PropertyDefinition[static=true]:not([typeAnnotation]))`;
const TYPE = `:matches(${TOP_LEVEL} > VariableDeclarator > Identifier, PropertyDefinition[static=true]) > TSTypeAnnotation`;
const WRITABLE_VALUE = `:matches(${[
  'ObjectExpression',
  'ArrayExpression',
  'ClassExpression',
  'NewExpression:not([callee.name="RegExp"][arguments.length=1])',
  'Literal[regex.flags=/[gy]/]', // lastIndex is state
  'CallExpression[callee.name="structuredClone"]',
  'CallExpression[callee.object.name=/^(?:Array|Object|Reflect)$/][callee.property.name!="freeze"]',
  'CallExpression[callee.property.name=/^(?:map|filter|flatMap|slice|split|concat|sort)$/]',
].join(', ')})`;
const WRITABLE_TYPE = `:matches(${[
  'TSArrayType',
  'TSTupleType',
  'TSTypeReference[typeName.name=/^(?:Record|(?:Weak)?(?:Map|Set)|\\w*(?<!Readonly)Array)$/]',
  'TSTypeLiteral:has(> TSPropertySignature[readonly!=true])',
].join(', ')})`;
const WRITING_METHOD =
  /^(?:push|pop|shift|unshift|splice|sort|reverse|fill|copyWithin|add|delete|clear|append|(?:set|write)(?:[A-Z].*)?)$/;

/** Whether the code writes to a member of what a node names. */
function isWrittenTo(name) {
  let node = name;
  while (node.parent.type === 'MemberExpression' && node.parent.object === node) node = node.parent;
  if (node === name) return false;
  const { type, left, operator, callee } = node.parent;
  if (callee === node) return WRITING_METHOD.test(node.property.name ?? '');
  return (type === 'AssignmentExpression' && left === node) || type === 'UpdateExpression' || operator === 'delete';
}

const rules = {
  'no-tuple-declaration': forbid(
    'Declare each variable in a statement of its own.',
    `VariableDeclarator[id.type=ArrayPattern] > ${TUPLE}`,
    `VariableDeclarator[id.type=ArrayPattern] > TSAsExpression > ${TUPLE}`,
  ),
  'no-tuple-assignment': forbid(
    'Assign each variable in a statement of its own. For a real swap, disable this rule on that line.',
    `AssignmentExpression[left.type=ArrayPattern] > ${TUPLE}`,
  ),
  'no-literal-spread': forbid(
    'Write the members out, instead of spreading a literal.',
    ':matches(SpreadElement, JSXSpreadAttribute) > :matches(ObjectExpression, ArrayExpression)',
  ),
  'no-floating-assert': forbid(
    'Await fc.assert, or the test ends before the property has been checked.',
    'ExpressionStatement > CallExpression[callee.object.name=fc][callee.property.name=assert]',
  ),
  'no-environment': forbid('Only config/environment.ts reads the environment.', member('process', 'env')),
  'no-date-now': forbid('Take the clock as a parameter.', member('Date', 'now')),
  'no-new-date': forbid('Take the clock as a parameter.', 'NewExpression[callee.name="Date"][arguments.length=0]'),
  'no-performance': forbid('Take the monotonic clock as a parameter.', identifier('performance')),
  'no-random': forbid('Take the random source as a parameter.', member('Math', 'random')),
  'no-console': forbid('Use the log, or the output of the command.', identifier('console')),
  'no-unfiltered-lookup': forbid(
    "This lookup ignores the caller's scope: use Visibility.",
    identifier('labelled|networksAt|findById|timed'),
  ),
  'no-unfiltered-vrf': forbid("This lookup ignores the caller's scope: use own-blocks.ts.", identifier('inVrf')),
  'no-start-error': forbid(
    'This error code belongs to the command line or to the start of the server.',
    'Literal[value=/^(?:usage|data_\\w+|listen_failed|member_ended|node_removed)$/]',
  ),
  'no-module-state': forbid(
    'A module has no state: move this into an object, or make it read-only (`as const`, or a readonly type).',
    `${TOP_LEVEL}[kind!="const"]`,
    'PropertyDefinition[static=true][readonly!=true]',
    `${UNTYPED} > ${WRITABLE_VALUE}`,
    `${UNTYPED} > :matches(TSSatisfiesExpression, ConditionalExpression) > ${WRITABLE_VALUE}`,
    `${UNTYPED} > TSAsExpression > ${WRITABLE_TYPE}`,
    `${TYPE} > ${WRITABLE_TYPE}`,
  ),
  // For what types cannot forbid, such as a write to a byte array.
  'no-module-write': {
    meta: { type: 'problem', messages: { written: 'A module has no state: do not write to its constants.' } },
    create: (context) => ({
      [TOP_LEVEL](declaration) {
        const references = context.sourceCode.getDeclaredVariables(declaration).flatMap((each) => each.references);
        const isWritten = references.some(({ identifier: name }) => isWrittenTo(name));
        if (isWritten) context.report({ node: declaration, messageId: 'written' });
      },
    }),
  },
};

export default { meta: { name: 'ippool' }, rules };
