# @package _global_
# recipe=paper as it is: the row that the others are compared with.
{}
