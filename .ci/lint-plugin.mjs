/** Rules that oxlint lacks. Each forbids one kind of syntax node. */
const forbid = (type, message) => ({ create: (context) => ({ [type]: (node) => context.report({ node, message }) }) });

export default {
  meta: { name: 'syntax' },
  rules: {
    'no-enum': forbid('TSEnumDeclaration', 'Use a union of literals.'),
    'one-assignment': forbid(
      [
        'VariableDeclarator[id.type="ArrayPattern"][init.type="ArrayExpression"]',
        'AssignmentExpression[left.type="ArrayPattern"][right.type="ArrayExpression"]',
        ':not(ExpressionStatement, ForStatement) > AssignmentExpression',
        'SequenceExpression',
      ].join(', '),
      'Give each assignment and each action a statement of its own.',
    ),
    'no-dynamic-import': forbid('ImportExpression', 'Not in lib: the core is synchronous.'),
  },
};
