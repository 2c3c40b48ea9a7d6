/** Two rules that oxlint lacks. Each forbids one kind of syntax node. */
const forbid = (type, message) => ({ create: (context) => ({ [type]: (node) => context.report({ node, message }) }) });

export default {
  meta: { name: 'syntax' },
  rules: {
    'no-enum': forbid('TSEnumDeclaration', 'Use a union of literals.'),
    'no-dynamic-import': forbid('ImportExpression', 'Not in lib: the core is synchronous.'),
  },
};
