//! Topological sorting of a dependency graph.

/// A node's place in the sorted graph.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Place {
    /// The zero-based index in topological order.
    pub position: usize,
    /// The length of the longest chain of dependencies before the node.
    pub level: usize,
}

/// Returns each node's place. `depends_on` lists the indexes of each node's dependencies.
///
/// # Errors
/// The indexes of nodes that form a cycle, in order.
pub fn order(depends_on: &[Vec<usize>]) -> Result<Vec<Place>, Vec<usize>> {
    let mut open: Vec<usize> = depends_on.iter().map(Vec::len).collect();
    let mut dependents = vec![Vec::new(); depends_on.len()];
    for (node, before) in depends_on.iter().enumerate() {
        before
            .iter()
            .for_each(|&other| dependents[other].push(node));
    }
    let mut places = vec![None; depends_on.len()];
    let mut ready: Vec<usize> = (0..open.len()).filter(|&node| open[node] == 0).collect();
    let (mut position, mut level) = (0, 0);
    while !ready.is_empty() {
        let mut next = Vec::new();
        for node in ready {
            places[node] = Some(Place { position, level });
            position += 1;
            for &dependent in &dependents[node] {
                open[dependent] -= 1;
                if open[dependent] == 0 {
                    next.push(dependent);
                }
            }
        }
        next.sort_unstable();
        ready = next;
        level += 1;
    }
    let all: Option<Vec<Place>> = places.iter().copied().collect();
    all.ok_or_else(|| circle(depends_on, &places))
}

/// Finds a cycle. Every unplaced node depends on another unplaced node, so following them must
/// loop.
fn circle(depends_on: &[Vec<usize>], places: &[Option<Place>]) -> Vec<usize> {
    let has_none = |node: &usize| places[*node].is_none();
    let mut path = Vec::new();
    let mut node = (0..places.len()).find(has_none);
    while let Some(here) = node {
        if let Some(begin) = path.iter().position(|&before| before == here) {
            path.drain(..begin);
            break;
        }
        path.push(here);
        node = depends_on[here].iter().copied().find(has_none);
    }
    path.reverse();
    path
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_sort_after_their_dependencies() {
        let depends_on = [vec![1, 2], vec![2], vec![], vec![]];
        let places = order(&depends_on).expect("no circle");
        for (node, before) in depends_on.iter().enumerate() {
            for &other in before {
                assert!(places[other].position < places[node].position);
                assert!(places[other].level < places[node].level);
            }
        }
        assert_eq!(places[0].level, 2);
    }

    #[test]
    fn cycle_error_omits_downstream_nodes() {
        let circle = order(&[vec![1], vec![2], vec![3], vec![1], vec![]]);
        let mut circle = circle.expect_err("a circle");
        circle.sort_unstable();
        assert_eq!(circle, [1, 2, 3]);
        assert_eq!(order(&[vec![0]]), Err(vec![0]));
    }
}
